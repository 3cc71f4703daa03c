// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/access/certificate_rules.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/messaging/address.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/security/certificates.hpp"
#include "runtime/security/master_host.hpp"
#include "storage/cluster/cluster_state.hpp"

#include <algorithm>

namespace agora::https {

namespace {

/// A name in lower case, or "*." and one. No IP address passes.
bool is_dns_name(const std::string& host) {
  auto name = host.substr(host.starts_with("*.") ? 2 : 0);
  return is_token(name, "._-", 253) && name == ascii_lower(name)
         && !name.starts_with('-')
         && ("." + name + ".").find("..") == std::string::npos
         && name.find_first_not_of("0123456789.") != std::string::npos;
}

bool is_granted(const Sync::Host& wish, const access_table& access) {
  for (std::string_view role = wish.tenant(); !role.empty();
       role = parent_role(role))
    if (const auto* found = access.find(access_keys::policies, role);
        found != nullptr && matches_any(found->policy().hosts(), wish.host()))
      return true;
  return false;
}

Request parse_or_empty(const std::string& bytes) {
  Request request;
  if (!request.ParseFromString(bytes))
    request.Clear();
  return request;
}

} // namespace

bool matches_any(
  const google::protobuf::RepeatedPtrField<std::string>& patterns,
  const std::string& host) {
  return std::ranges::any_of(patterns, [&](std::string_view pattern) {
    return pattern.starts_with('*') ? host.ends_with(pattern.substr(1))
                                    : host == pattern;
  });
}

status validate_settings(const Settings& settings) {
  const auto& email = settings.acme_email();
  const auto& directory = settings.acme_directory();
  const auto& hook = settings.dns_hook();
  const auto& resolver = settings.dns_resolver();
  const auto& ca = settings.acme_ca();
  auto is_pattern = [](const std::string& text) {
    return text == "*" || is_dns_name(text);
  };
  const std::initializer_list<std::pair<bool, const char*>> mistakes{
    {settings.ByteSizeLong() > size_t{64} << 10,
     "the settings, with --acme-ca-file, have at most 64 KiB"},
    {email.empty() && !(directory + hook + ca).empty(),
     "--acme-directory, --acme-ca-file and --dns-hook need --acme-email"},
    {!email.empty()
       && (!is_token(email, "@._+-", 200)
           || split_words(email, "@").size() != 2),
     "--acme-email must be an address such as ops@example.com"},
    {!email.empty()
       && (!directory.starts_with("https://")
           || split_words(directory, "/").size() < 2
           || !is_token(directory, ":/._-~%[]", 1000)),
     "--acme-directory must be an https URL without a query"},
    {settings.has_acme_ca() && certificates_in(ca).empty(),
     "--acme-ca-file has no certificate in PEM format"},
    {!hook.empty() && !hook.starts_with('/'),
     "--dns-hook must be an absolute path"},
    {!resolver.empty() && (hook.empty() || !parse_address(resolver)),
     "--dns-resolver must be HOST:PORT, and needs --dns-hook"},
    {!std::ranges::all_of(settings.private_hosts(), is_pattern),
     "--private takes host names, *.DOMAIN or *"},
  };
  for (const auto& [is_made, text] : mistakes)
    if (is_made)
      return fail(errc::invalid_argument, text);
  return {};
}

status validate_name(const std::string& host) {
  if (is_dns_name(host) && !host.starts_with('*') && host != "localhost"
      && host != master_host)
    return {};
  return fail(errc::invalid_argument,
              quoted_excerpt(host)
                + " cannot name a cluster; give a DNS name such as "
                  "agora.example, without a scheme or a port");
}

std::set<std::string> node_names(const cluster_state& state) {
  std::set<std::string> names{"localhost"};
  auto add = [&](const std::string& host) {
    auto name = ascii_lower(host.substr(0, host.find_last_not_of('.') + 1));
    if (auto dot = name.find('.'); dot != std::string::npos)
      names.insert("*" + name.substr(dot));
    names.insert(std::move(name));
  };
  add(master_host);
  for (const auto& entry : state.access().range(access_keys::tokens))
    if (const auto& holder = entry.second.token().principal();
        holder.level() == session::Principal::MASTER)
      std::ranges::for_each(holder.hosts(), add);
  state.for_each_agent([&](const agent_record& agent) {
    add(agent.hostname);
    return true;
  });
  return names;
}

std::string refusal_of(const Sync::Host& wish, const Settings& settings,
                       const cluster_state& state,
                       const std::set<std::string>& nodes) {
  if (!is_dns_name(wish.host()))
    return "it is not a DNS name";
  auto is_tenant = !wish.tenant().empty();
  if (is_tenant && !is_granted(wish, state.access()))
    return "the tenant's policy does not grant it; see `agora policy set "
           + wish.tenant() + " --hosts`";
  // On a single machine, the administrator's site may have the machine's name.
  if (nodes.contains(wish.host())
      && (is_tenant || matches_any(settings.private_hosts(), wish.host())))
    return "it names a master or an agent";
  return {};
}

bool is_configuration(const std::string& request) {
  auto parsed = parse_or_empty(request);
  return parsed.has_configure() || parsed.has_set_name();
}

std::string audit_text(const std::string& request) {
  auto parsed = parse_or_empty(request);
  if (const auto& host = parsed.set_name().host(); parsed.has_set_name())
    return "name " + (host.empty() ? "(removed)" : host);
  auto change = parsed.configure();
  if (!change.has_settings())
    return "certificates";
  change.mutable_settings()->clear_acme_ca();
  change.mutable_settings()->clear_account_key();
  return change.ShortDebugString();
}

status check_access(const principal_ptr& who, const std::string& request) {
  auto kind = parse_or_empty(request).request_case();
  if (kind == Request::kList)
    return authorize(who, permission::view_cluster);
  // A plaintext peer has every permission, but keys must not travel to it.
  if (who && who->level() == session::Principal::PLAINTEXT)
    return fail(errc::permission_denied, "certificates need TLS and a token");
  // A tenant's own balancer gets an empty answer: a refusal would be audited
  // at each poll.
  if (kind == Request::kSync || kind == Request::kReadUsers)
    return authorize(who, permission::balance, scope_of(who));
  return authorize(who, kind == Request::kWork ? permission::operate
                                               : permission::administer);
}

} // namespace agora::https
