// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/setup/enrollment.hpp"

#include "runtime/node/setting_values.hpp"
#include "runtime/security/certificates.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/private_file.hpp"
#include "tools/agorad/security/key_files.hpp"

#include <spdlog/fmt/fmt.h>

namespace agora::setup {

namespace {

using session::Principal;

/// Tokens, certificates and schedules depend on the time.
status check_clock(wall_time of_cluster) {
  using namespace std::chrono;
  constexpr minutes tolerance{1};
  auto ahead = round<seconds>(system_clock::now() - of_cluster);
  if (abs(ahead) <= tolerance)
    return {};
  return fail(errc::conflict,
              fmt::format("this machine's clock is {} {} the cluster's; set "
                          "both, as with `timedatectl set-ntp true`",
                          render_duration(abs(ahead)),
                          ahead.count() > 0 ? "ahead of" : "behind"));
}

/// A reinstalled server has forgotten its votes, so it is another member.
status check_not_member(const cluster_access& admin, const machine& own) {
  auto list = admin.masters();
  if (!list)
    return list.error();
  auto address = to_string(own.master_address());
  for (const auto& member : list->masters())
    if (member.address() == address)
      return fail(errc::already_exists,
                  fmt::format("the cluster still has a master at {}; if this "
                              "machine has lost its data, run `agora masters "
                              "remove {}` on a server first",
                              address, member.number()));
  return {};
}

} // namespace

result<pinned_token> read_join_token(const std::string& given, bool is_server) {
  auto token = read_pinned_token(given);
  if (!token)
    return token;
  auto refuse = [](const char* text) {
    return fail(errc::invalid_config, text);
  };
  auto level = token->claims.level();
  if (level != Principal::JOIN_AGENT && level != Principal::JOIN_MASTER)
    return refuse("this token is for `agora login`; use a line that begins "
                  "with `agorad join`");
  if (is_server && level == Principal::JOIN_AGENT)
    return refuse("a worker's token cannot join a server; leave out --server, "
                  "or run `agora token create --join server` on a server");
  if (!is_server && level == Principal::JOIN_MASTER)
    return refuse("this is a server's token; add --server, or run `agora token "
                  "create --join worker` on a server");
  if (token->claims.hosts().empty())
    return refuse("this token is of an older release; create a new one with "
                  "`agora token create --join`");
  return token;
}

status check_join_token(caf::actor_system& system, const machine& own,
                        const pinned_token& token) {
  session::ToolRequest request;
  request.mutable_check_token();
  auto bad
    = cluster_access{system, own.record.masters, token.credentials}.change(
      request);
  return bad ? explain_refusal(token, bad) : bad;
}

result<enrollment> enroll_agent(const cluster_access& joiner,
                                const machine& own) {
  const auto& agent = own.node("agent");
  // With its old key, an agent whose certificate has expired keeps its id.
  auto stored = read_private_file(agent.work_dir() / "security/node.key");
  auto key = stored ? *stored : make_private_key();
  // Any master issues certificates. This leads to the leader, who knows more.
  session::ToolRequest request;
  request.mutable_check_token();
  static_cast<void>(joiner.change(request));
  auto& wanted = *request.mutable_issue_certificate();
  wanted.set_public_key(public_key_of(key));
  wanted.add_hosts(agent.reached_at(own.record.address).host);
  auto answer = joiner.ask(request);
  if (!answer)
    return answer.error();
  const auto& issued = answer->certificate();
  auto terms = read_certificate(issued.certificate());
  if (auto bad = terms ? check_clock(terms->from) : terms.error())
    return bad;
  return enrollment{{issued.ca(), issued.certificate(), key}};
}

result<enrollment> enroll(caf::actor_system& system, const machine& own,
                          const pinned_token& token, bool is_new) {
  const auto& masters = own.record.masters;
  const cluster_access joiner{system, masters, token.credentials};
  if (!own.record.is_server)
    return enroll_agent(joiner, own);
  session::ToolRequest request;
  request.mutable_issue_certificate();
  auto answer = joiner.ask(request);
  auto key = answer ? cluster_key::parse(answer->certificate().cluster_key())
                    : answer.error();
  if (!key)
    return key.error();
  // The join token's expiry holds whatever this machine's clock says.
  auto sign = [&](Principal::Level level) {
    return signed_credentials(*key, answer->certificate().ca(), level,
                              token.claims.expires_ns());
  };
  auto admin = sign(Principal::ADMIN);
  auto agent = admin ? sign(Principal::JOIN_AGENT) : admin;
  if (!agent)
    return agent.error();
  if (is_new)
    if (auto bad = check_not_member({system, masters, *admin}, own))
      return bad;
  auto made = enroll_agent({system, masters, *agent}, own);
  if (made)
    made->cluster_key = key->text();
  return made;
}

status store_enrollment(const machine& own, const enrollment& given) {
  if (!given.cluster_key.empty()) {
    const auto& master = own.node("master");
    if (auto bad = write_for_node(master, "security/ca.pem", given.agent.ca))
      return bad;
    if (auto bad = write_for_node(master, key_file_in(""), given.cluster_key))
      return bad;
  }
  auto directory = own.node("agent").work_dir() / "security";
  if (auto bad = write_private_file(directory / "node.key", given.agent.key))
    return bad;
  for (const auto& place : {own.paths.etc(), directory})
    if (auto bad = write_private_file(place / "ca.pem", given.agent.ca, 0644))
      return bad;
  return write_private_file(directory / "node.pem", given.agent.certificate);
}

status store_first_key(const machine& own, const cluster_key& key) {
  const auto& master = own.node("master");
  auto bad
    = write_for_node(master, "admin.token", key.first_admin_token() + "\n");
  return bad ? bad : write_for_node(master, key_file_in(""), key.text());
}

bool is_of_own_cluster(const machine& own, const pinned_token& token) {
  const auto& pinned = token.claims.ca_fingerprint();
  // After a rotation, new tokens name another CA than the first one did.
  auto ca = read_private_file(own.node("agent").work_dir() / "security/ca.pem");
  tls_context trusted;
  return encode_hex(pinned) == own.record.joined_ca
         || (ca && !trusted.update({*ca}) && trusted.trusts(pinned));
}

} // namespace agora::setup
