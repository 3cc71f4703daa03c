// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/routing/app_keys.hpp"

#include "actors/frameworks/service/model/http_key.hpp"
#include "runtime/base/digits.hpp"
#include "runtime/base/text_file.hpp"

namespace agora::discovery {

namespace {

status add_access_rules(const catalog::Definition& app, route& into) {
  // During an upgrade, an app has the rules of two versions.
  constexpr int rules_limit = 64;
  if (app.access_size() > rules_limit)
    return fail(errc::invalid_argument, "paths: there are too many");
  for (const auto& one : app.access()) {
    const auto& rule = one.rule();
    if (auto bad = service::check_http_access(one.path(), rule, {}))
      return bad;
    into.settings.access.push_back(
      {service::bare_path(one.path()),
       {rule.allow().begin(), rule.allow().end()},
       rule.has_users()
         ? std::optional{users_secret{one.role(), rule.users().secret()}}
         : std::nullopt});
  }
  return {};
}

void add_redirected_hosts(const service::Http& http, route& into) {
  if (http.redirect_from().empty() || into.matches.empty()
      || into.matches.front().host_kind != match_kind::exact)
    return;
  into.settings.main_host = into.matches.front().host;
  for (const auto& host : http.redirect_from()) {
    into.matches.push_back({match_kind::exact, ascii_lower(host)});
    into.settings.redirected_hosts.push_back(ascii_lower(host));
  }
}

/// A prefix covers whole segments: /api has /api/v1, and not /apiary.
void add_prefix(const service::Http& http, route& into) {
  auto prefix = service::bare_path(http.prefix());
  if (prefix.empty())
    return;
  for (const auto& one : std::exchange(into.matches, {})) {
    into.matches.push_back(
      {one.host_kind, one.host, match_kind::exact, prefix});
    into.matches.push_back(
      {one.host_kind, one.host, match_kind::prefix, prefix + "/"});
  }
  if (http.strip_prefix())
    into.settings.stripped_path = prefix;
}

} // namespace

status add_http_key(const catalog::Definition& app, route& into) {
  const auto& http = app.http();
  auto bad = service::check_http_key(http);
  if (!bad)
    bad = add_access_rules(app, into);
  if (bad)
    return fail(errc::invalid_argument, "http." + text_of(bad));
  add_redirected_hosts(http, into);
  add_prefix(http, into);
  auto& settings = into.settings;
  settings.redirects_to_https |= http.https_only();
  settings.needs_certificate = http.https_only();
  settings.allows_plain_http = service::allows_plain_http(http);
  settings.compresses = http.compress();
  settings.is_grpc = http.grpc();
  return {};
}

uint32_t timeout_of(const catalog::Definition& app) {
  auto seconds = leading_number<uint32_t>(app.http().timeout());
  return seconds <= service::longest_http_timeout ? seconds : 0;
}

void add_public_ports(const catalog::Definition::Port& port, route& into) {
  auto add = [](const auto& numbers, auto& all, auto& published) {
    for (auto number : numbers)
      if (number > 0 && number <= UINT16_MAX)
        published.insert(*all.insert(static_cast<uint16_t>(number)).first);
  };
  add(port.public_tcp_ports(), into.ports, into.public_ports);
  add(port.public_udp_ports(), into.udp_ports, into.public_udp_ports);
}

} // namespace agora::discovery
