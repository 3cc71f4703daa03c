// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/durable/member/member_settings.hpp"

#include "runtime/base/digits.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/actor_members.hpp"
#include "runtime/security/certificates.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/derived_authority.hpp"

namespace agora::shards {

namespace {

namespace contract = actor_members;

std::string variable(const char* name) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing sets a variable.
  const auto* value = std::getenv(name);
  return value != nullptr ? value : "";
}

std::string in_sandbox(const char* path) {
  auto sandbox = variable("MESOS_SANDBOX");
  return (sandbox.empty() ? "." : sandbox) + '/' + path;
}

status read_layout(member_settings& into) {
  result<std::string> text = variable(contract::layout_variable);
  if (text->empty())
    text = read_text_file(in_sandbox(contract::layout_file), size_t{1} << 20);
  for (const auto& line : split_words(text ? *text : "", "\n")) {
    auto words = split_words(line);
    words.resize(2);
    if (words[0] == "http")
      into.http_addresses = words[1];
    else if (words[0] == "shard")
      into.layout.push_back(words[1]);
  }
  into.shard.shards = into.layout.size();
  if (into.shard.shard >= into.layout.size()
      || (!into.shard.logs.empty()
          && into.shard.logs.size() != into.layout.size()))
    return fail(errc::invalid_config,
                "this is no task of `agora actors deploy`");
  return {};
}

/// Each process makes its own certificate, so none has to be handed out. To the
/// transport, the members are the masters of a cluster of their own.
status make_certificate(const std::string& key, std::vector<std::string> hosts,
                        member_settings& into) {
  auto authority = derive_authority(key);
  auto terms = *read_certificate(authority);
  terms.unit = master_unit;
  terms.name = "member";
  terms.hosts = std::move(hosts);
  auto own_key = make_private_key();
  auto certificate
    = issue_certificate(authority, public_key_of(own_key), terms);
  if (!certificate)
    return certificate.error();
  into.ca = certificates_in(authority);
  auto tls = std::make_shared<tls_context>();
  into.credentials
    = std::make_shared<client_credentials>(client_credentials{tls});
  return tls->update({into.ca, *certificate, own_key});
}

} // namespace

result<member_settings> read_member_settings() {
  member_settings settings;
  settings.shard.shard
    = leading_number<uint32_t>(variable(contract::shard_variable));
  settings.shard.logs = split_words(variable(contract::logs_variable), ",");
  if (auto mib = leading_number<uint64_t>(variable(contract::size_variable)))
    settings.shard.share_bytes = (mib << 20) / 8;
  settings.instance = leading_number<uint32_t>(variable("AGORA_INSTANCE"));
  settings.data = in_sandbox(contract::volume_path) + "/shard";
  if (auto bad = read_layout(settings))
    return bad;
  auto name = variable(contract::name_variable);
  auto host = name.empty() ? variable("HOST")
                           : std::to_string(settings.instance) + '.' + name;
  auto port = [&](const char* assigned, uint16_t fixed) {
    return name.empty() ? leading_number<uint16_t>(variable(assigned)) : fixed;
  };
  settings.listen_host = name.empty() ? host : "0.0.0.0";
  settings.peer_port = port("PORT0", contract::peer_port);
  settings.http_port = port("PORT1", contract::http_port);
  settings.status_port = port("PORT2", contract::status_port);
  settings.shard.address = to_string(node_address{host, settings.peer_port});
  auto key = variable(contract::key_variable);
  if (key.empty())
    return settings;
  settings.token = variable(contract::token_variable);
  // The last two are for `agora forward`.
  if (auto bad = make_certificate(
        key, split_words(host + ' ' + name + " localhost 127.0.0.1"), settings))
    return bad;
  return settings;
}

size_t read_worker_memory() {
  auto mib = leading_number<size_t>(variable("MARATHON_APP_RESOURCE_MEM"));
  return mib > contract::keeper_mem ? (mib - contract::keeper_mem) << 20 : 0;
}

guard_ptr make_member_guard(const member_settings& settings) {
  if (!settings.credentials)
    return nullptr;
  auto check = [token = settings.token](
                 const peer_credential& shown, const session::CheckToken&,
                 const credential_checker::callback& done) {
    session::TokenInfo known;
    auto& who = *known.mutable_principal();
    if (shown.node) {
      who = *shown.node;
    } else if (!token.empty() && is_same_secret(shown.token, token)) {
      who.set_name("caller");
      who.set_level(session::Principal::VIEWER);
    } else {
      return done(
        fail(errc::unauthenticated, "the token is not this service's"));
    }
    done(std::move(known));
  };
  return std::make_shared<access_guard>(
    guard_options{settings.credentials->tls, {check, true}});
}

} // namespace agora::shards
