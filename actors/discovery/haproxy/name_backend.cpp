// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/haproxy/name_backend.hpp"

#include "actors/discovery/haproxy/http_rules.hpp"
#include "runtime/base/words.hpp"
#include "runtime/messaging/tcp_socket.hpp"
#include "runtime/security/master_host.hpp"

#include "agora/https/certificates.pb.h"

namespace agora::discovery {

namespace {

// A request that may have arrived is never repeated, since it may be a change.
// Streams may be silent for hours, so TCP finds a machine that has lost power.
// Agora uses no cookies, and an app on a neighbouring domain can plant some.
// The check has no token, so a master may limit its rate.
constexpr std::string_view name_backend_rules = R"(  balance roundrobin
  http-reuse always
  retry-on conn-failure
  timeout server 24h
  timeout tunnel 24h
  option srvtcpka
  srvtcpka-idle 20s
  srvtcpka-intvl 5s
  srvtcpka-cnt 4
  http-request set-log-level silent
  http-request del-header Cookie
  option httpchk GET /health
  http-check expect status 200,429)";

// A retry goes to a backup only once the preferred master counts as down, so
// one failed connection marks it. A name that does not resolve must not keep
// HAProxy from loading the apps' routes.
constexpr std::string_view master_options
  = "check inter 2s fastinter 500ms fall 2 rise 1 observe layer4 error-limit 1 "
    "on-error mark-down pool-purge-delay 1m init-addr libc,none";

// If a master fails before it answers a request that is not a connection's
// first, HAProxy signals that it was never processed, and curl and browsers
// repeat it. With HTTP/2, no request counts as first. So a change passes
// HAProxy a second time, on a connection of its own, and gets a 502 there.
constexpr std::string_view second_pass_frontend = R"(
frontend agora-changes from agora-http
  bind unix@changes.sock mode 600
  timeout client 24h)";

constexpr std::string_view second_pass_rules
  = R"(  acl is_second_pass fe_name agora-changes
  http-request allow if is_second_pass
  use-server second-pass if !METH_GET !is_second_pass
  server second-pass unix@changes.sock weight 0 pool-max-conn 0)";

} // namespace

name_route read_name_route(const https::Name& name) {
  constexpr size_t host_bytes = 253;
  if (!is_token(name.host(), "._-", host_bytes) || name.ca().empty())
    return {};
  name_route route{name.host(), {}, {}, name.ca(), name.is_public()};
  for (const auto& one : name.masters()) {
    auto address = parse_address(one.http_address());
    if (!address || !is_token(address->host, ".:_-", host_bytes))
      continue;
    route.masters[one.number()] = to_string(*address);
    if (!route.preferred && tcp_listen(address->host, 0))
      route.preferred = one.number();
  }
  return route;
}

void write_name_backend(config_writer& out, const haproxy_layout& layout,
                        const std::string& ca_file) {
  const auto& name = layout.automatic.name;
  // The directory of an existing HAProxy may be no place for a socket.
  if (layout.is_standalone)
    out.line("{}\n  default_backend {}", second_pass_frontend, name_backend);
  out.line("\nbackend {} from agora-http\n{}", name_backend,
           name_backend_rules);
  if (layout.is_standalone)
    out.line("{}", second_pass_rules);
  write_name_rules(out, layout);
  // Without includeSubDomains, because those are the apps'.
  if (name.hsts)
    out.line("  http-response set-header Strict-Transport-Security "
             "max-age=15768000");
  for (const auto& [number, address] : name.masters)
    out.line("  server master{0} {1} ssl verify required ca-file {2} "
             "verifyhost {3} sni str({3}) check-sni {3} {4}{5}",
             number, address, ca_file, master_host, master_options,
             name.preferred.value_or(number) != number ? " backup" : "");
}

} // namespace agora::discovery
