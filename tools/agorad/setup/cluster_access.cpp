// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/setup/cluster_access.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/contract/guarded_changes.hpp"
#include "runtime/contract/release.hpp"
#include "runtime/security/certificates.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/private_file.hpp"
#include "tools/agorad/security/key_files.hpp"
#include "tools/agorad/security/master_keys.hpp"

#include <future>
#include <thread>

namespace agora::setup {

cluster_access::cluster_access(caf::actor_system& system,
                               std::vector<node_address> masters,
                               credentials_ptr credentials)
  : credentials_(std::move(credentials)),
    link_(
      std::make_shared<master_link>(system, std::move(masters), credentials_)) {
  // nop
}

result<session::ToolResponse>
cluster_access::ask(session::ToolRequest request) const {
  using answer = result<session::ToolResponse>;
  auto promise = std::make_shared<std::promise<answer>>();
  auto future = promise->get_future();
  link_->ask(std::move(request), [promise](answer given) {
    promise->set_value(std::move(given));
  });
  auto response = future.get();
  if (auto refusal = response ? error_of(*response) : response.error())
    return refusal;
  return response;
}

status cluster_access::change(session::ToolRequest request) const {
  return status_of(ask(std::move(request)));
}

result<session::MasterList> cluster_access::masters() const {
  // Any master lists the members, also one that is not among them. Only the
  // leader answers the first request, and then gets the second.
  session::ToolRequest request;
  request.mutable_get_status();
  if (auto bad = change(request))
    return bad;
  request.mutable_get_masters();
  auto answer = ask(request);
  if (!answer)
    return answer.error();
  return answer->masters();
}

result<std::string>
cluster_access::create_token(session::Principal::Level level,
                             const std::string& name) const {
  session::ToolRequest request;
  request.mutable_create_token()->set_level(level);
  request.mutable_create_token()->set_name(name);
  auto answer = ask(request);
  if (!answer)
    return answer.error();
  return answer->token().token();
}

status cluster_access::revoke_named(const std::string& name) const {
  session::ToolRequest list;
  auto& query = *list.mutable_get_credentials();
  do {
    auto page = ask(list);
    if (!page)
      return page.error();
    for (const auto& record : page->access().records()) {
      const auto& holder = record.token().principal();
      if (holder.name() != name)
        continue;
      static_assert(this_release == 25, "only 0.24 needs the first request");
      session::ToolRequest request;
      request.set_revoke(holder.id());
      auto bad = change(request);
      request.mutable_revoke()->insert(0, forced_mark);
      if (code_of(bad) == errc::conflict)
        bad = change(request);
      if (bad)
        return bad;
    }
    query.set_after(page->access().next());
  } while (!query.after().empty());
  return {};
}

std::vector<node_address> known_addresses(const machine& own) {
  const auto& agent = own.node("agent");
  std::vector<node_address> all;
  // Each dead address before it would use up most of a request's time.
  if (own.record.is_server && own.record.is_moving())
    all.push_back(own.master_address());
  for (const auto& given :
       {"file://" + (agent.work_dir() / "masters-seen").string(),
        agent.values.at("master"), address_list(own.record.masters)})
    if (auto text = expand_file_value(given, ','))
      if (auto listed = parse_addresses(*text))
        for (const auto& one : *listed)
          if (std::ranges::count(all, one) == 0)
            all.push_back(one);
  return all;
}

result<credentials_ptr> signed_credentials(const cluster_key& key,
                                           const std::string& ca,
                                           session::Principal::Level level,
                                           int64_t expires_ns) {
  session::Principal claims;
  claims.set_level(level);
  claims.set_name("agorad");
  claims.set_id("setup-" + encode_hex(secure_random(4)));
  claims.set_expires_ns(expires_ns);
  return make_credentials(ca, sign_token(key.token_key(), claims));
}

result<cluster_access> access_by_key(caf::actor_system& system,
                                     const machine& own,
                                     session::Principal::Level level) {
  constexpr std::chrono::hours ttl{1};
  const auto& master = own.node("master");
  auto key = read_newest_key(master.values.contains("key-file")
                               ? master.values.at("key-file")
                               : key_file_in(master.work_dir()).string(),
                             master.work_dir());
  if (!key)
    return key.error();
  // It has the site's own CAs too.
  auto ca = read_private_file(master.work_dir() / "security/ca.pem");
  auto credentials = signed_credentials(
    *key, ca ? *ca : key->ca(), level,
    to_nanoseconds(std::chrono::system_clock::now() + ttl));
  if (!credentials)
    return credentials.error();
  return cluster_access{system, known_addresses(own), *credentials};
}

result<cluster_access> access_as_agent(caf::actor_system& system,
                                       const machine& own) {
  auto read = [&](const char* name) {
    auto text
      = read_private_file(own.node("agent").work_dir() / "security" / name);
    return text ? *text : "";
  };
  const tls_material material{read("ca.pem"), read("node.pem"),
                              read("node.key")};
  auto terms = read_certificate(material.certificate);
  auto tls = std::make_shared<tls_context>();
  if (!terms || terms->until <= std::chrono::system_clock::now()
      || tls->update(material))
    return fail(errc::unauthenticated,
                "this machine's agent has no valid certificate");
  return cluster_access{
    system, known_addresses(own),
    std::make_shared<const client_credentials>(client_credentials{tls})};
}

std::string token_name(const std::string& holder, const machine& own) {
  auto name = holder + "@" + own.record.address;
  std::ranges::replace(name, ':', '-');
  return name;
}

status retry(std::chrono::milliseconds timeout,
             const std::function<status()>& attempt,
             const std::function<status()>& obstacle) {
  using namespace std::chrono_literals;
  auto deadline = std::chrono::steady_clock::now() + timeout;
  for (auto pause = 20ms;; pause = std::min(pause * 5 / 4, 1000ms)) {
    auto bad = attempt();
    if (!bad || code_of(bad) == errc::launch_failed
        || std::chrono::steady_clock::now() > deadline)
      return bad;
    if (auto final = obstacle ? obstacle() : status{})
      return final;
    std::this_thread::sleep_for(pause);
  }
}

} // namespace agora::setup
