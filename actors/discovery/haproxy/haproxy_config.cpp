// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/haproxy/haproxy_config.hpp"

#include "actors/discovery/haproxy/hold_script.hpp"
#include "actors/discovery/haproxy/http_rules.hpp"
#include "actors/discovery/haproxy/name_backend.hpp"
#include "actors/discovery/haproxy/request_holder.hpp"
#include "actors/discovery/haproxy/server_planner.hpp"
#include "actors/discovery/haproxy/server_stats.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>

namespace agora::discovery {

namespace {

// An old worker ends with its last connection, or after hard-stop-after. With
// the default window, an upload by HTTP/2 sends only 64 KiB in a round trip.
constexpr std::string_view process_section = R"(  hard-stop-after 24h
  mworker-max-reloads 1000
  tune.h2.initial-window-size 8388608
  stats socket unix@stats.sock mode 600 level admin
)";

// idle-close-on-response keeps a reload from closing a connection on which a
// request is just being sent.
constexpr std::string_view defaults_sections = R"(
defaults agora-tcp
  mode tcp
  option redispatch 1
  retries 3
  hash-type consistent
  timeout connect 2s
  timeout check 2s
  timeout client 1h
  timeout server 1h

defaults agora-http
  mode http
  option redispatch 1
  option idle-close-on-response
  retries 3
  retry-on conn-failure empty-response
  hash-type consistent
  timeout connect 2s
  timeout check 2s
  timeout client 60s
  timeout server 60s
  timeout tunnel 1h
  timeout http-request {0}s
  timeout http-keep-alive {0}s
)";

bool is_mapped(const request_match& match) {
  return match.host_kind == match_kind::exact
         && match.path_kind == match_kind::any;
}

/// A request's host is compared without its final dot, so a rule's is too.
std::string compared_host(const request_match& match) {
  auto bare = match.host.substr(0, match.host.find_last_not_of('.') + 1);
  return match.host_kind == match_kind::prefix || bare.empty() ? match.host
                                                               : bare;
}

std::string condition_of(const request_match& match,
                         const std::string& tenant) {
  std::string condition;
  if (match.host_kind != match_kind::any)
    condition
      += fmt::format(" {{ var(txn.host) -m {} '{}' }}",
                     method_name(match.host_kind, true), compared_host(match));
  // No normalized path would match a pattern that has escapes.
  auto is_literal = match.path.find('%') != std::string::npos
                    || match.path.find("//") != std::string::npos;
  if (match.path_kind != match_kind::any)
    condition += fmt::format(" {{ {} {}-m {} '{}' }}",
                             is_literal ? "path" : "var(txn.path)",
                             match.ignores_case ? "-i " : "",
                             method_name(match.path_kind, false), match.path);
  // A request that is in no zone has the default, a star.
  if (!tenant.empty() && match.host_kind != match_kind::exact)
    condition
      += fmt::format(" {{ var(txn.zone,*) -m sub '*' ',{},' }}", tenant);
  return condition;
}

/// The first line that matches wins, so the longest come first.
std::string zone_lines(const zone_map& zones, match_kind kind) {
  std::map<size_t, std::string, std::greater<>> by_length;
  for (const auto& [zone, tenants] : zones)
    if (zone.first == kind)
      by_length[zone.second.size()]
        += fmt::format("{} {}\n", zone.second, tenants);
  std::string lines;
  for (const auto& entry : by_length)
    lines += entry.second;
  return lines;
}

/// The answer to an HTTP-01 challenge follows from its token and the account
/// (RFC 8555, 8.3). In the frontend, it precedes redirects and allowed
/// networks.
void write_challenge_rule(config_writer& out, const std::string& thumbprint,
                          const std::string& hosts_file) {
  out.line("  http-request return status 200 content-type text/plain lf-string "
           "'%[path,field(4,/)].{}' if {{ var(txn.host) -m str -f {} }} "
           "{{ path_reg '^/[.]well-known/acme-challenge/[-_A-Za-z0-9]+$' }}",
           thumbprint, hosts_file);
}

std::vector<std::string> with_ipv6(const haproxy_layout& layout,
                                   const std::string& host) {
  if (layout.adds_ipv6 && host == "0.0.0.0")
    return {host, "::"};
  return {host};
}

/// Separate sockets, so that apps do not see IPv4 clients as ::ffff:1.2.3.4.
void write_binds(config_writer& out, const std::vector<std::string>& hosts,
                 uint16_t port, const std::string& options) {
  for (const auto& host : hosts)
    out.line("  bind {}{}{}", to_string(node_address{host, port}),
             host != hosts.front() ? " v6only" : "", options);
}

/// If an open route shares its host with a restricted one, `/open/../closed`
/// would lead past the restriction.
void write_path_guards(config_writer& out, const backend_map& backends) {
  std::set<std::string> split_hosts;
  auto has_split_pattern = false;
  for (const auto& entry : backends)
    for (const auto& match : entry.second->routing.matches)
      if (match.path_kind != match_kind::any) {
        split_hosts.insert(match.host);
        has_split_pattern |= match.host_kind != match_kind::exact;
      }
  if (split_hosts.empty())
    return;
  write_path_variables(out);
  std::set<std::string> guarded;
  for (const auto& entry : backends)
    if (const auto& routing = entry.second->routing;
        !routing.settings.allowed_networks.empty()
        || !routing.settings.access.empty())
      for (const auto& match : routing.matches)
        if (has_split_pattern || match.host_kind != match_kind::exact
            || split_hosts.contains(match.host))
          guarded.insert(condition_of({match.host_kind, match.host},
                                      routing.settings.tenant));
  for (const auto& condition : guarded)
    out.line("  http-request deny deny_status 400 if "
             "{{ var(txn.unclear) -m found }}{}",
             condition);
}

/// @returns the file's name.
std::string add_list_file(const haproxy_layout& layout,
                          const std::string& contents, haproxy_config& config) {
  auto name = layout.file_prefix + "-" + fingerprint(contents) + ".list";
  return config.files.emplace(name, contents).first->first;
}

void write_shared_frontend(config_writer& out, const haproxy_layout& layout,
                           const backend_map& backends,
                           haproxy_config& config) {
  auto add_file = [&](const std::string& contents) {
    return add_list_file(layout, contents, config);
  };
  std::string hosts;
  // Last, so that they never displace the same name without a dot.
  std::string dotted_hosts;
  std::multimap<uint64_t, std::string> rules;
  for (const auto& [name, one] : backends) {
    for (const auto& match : one->routing.matches) {
      if (is_mapped(match))
        (match.host.ends_with('.') ? dotted_hosts : hosts)
          += fmt::format("{} {}\n", compared_host(match), name);
      else
        rules.emplace(rank_of(match),
                      name + " if"
                        + condition_of(match, one->routing.settings.tenant));
    }
  }
  rules.emplace(rank_of({match_kind::exact}),
                "%[var(txn.backend)] if { var(txn.backend) -m found }");
  out.line("\nfrontend agora-hosts from agora-http");
  if (layout.http)
    write_binds(out, with_ipv6(layout, layout.http->host), layout.http->port,
                {});
  if (serves_https(layout)) {
    std::string sources;
    if (!layout.served_certificates.empty())
      sources = " crt-list "
                + add_file(join_words(layout.served_certificates, "\n") + "\n");
    if (!layout.automatic.version.empty())
      sources += " crt '" + layout.automatic.directory + "'";
    // Only with strict-sni does HAProxy listen before it has a certificate.
    write_binds(out, with_ipv6(layout, layout.https->host), layout.https->port,
                fmt::format(" ssl{} alpn h2,http/1.1",
                            sources.empty() ? " strict-sni" : sources));
  }
  write_frontend_rules(out, layout);
  out.line(
    "  http-request set-var(txn.host) req.hdr(host),field(1,:),lower,rtrim(.)");
  if (const auto& words = layout.automatic.challenges; !words.empty())
    write_challenge_rule(
      out, words.front(),
      add_file(join_words({words.begin() + 1, words.end()}, "\n") + "\n"));
  // It precedes the patterns of apps, and their rules do not apply to it.
  const auto& cluster = layout.automatic.name;
  if (!cluster.host.empty())
    out.line("  option clitcpka\n"
             "  acl for_masters var(txn.host) -m str {}\n"
             "  http-request allow if for_masters",
             cluster.host);
  out.line("  http-request set-var(txn.backend) var(txn.host),map({})",
           add_file(hosts + dotted_hosts));
  if (!layout.zones.empty()) {
    out.line("  http-request set-var(txn.zone) var(txn.host),map({})",
             add_file(zone_lines(layout.zones, match_kind::exact)));
    out.line("  http-request set-var(txn.zone) var(txn.host),map_end({}) "
             "unless {{ var(txn.zone) -m found }}",
             add_file(zone_lines(layout.zones, match_kind::suffix)));
  }
  write_path_guards(out, backends);
  if (!cluster.host.empty())
    out.line("  use_backend {} if for_masters", name_backend);
  for (const auto& entry : rules)
    out.line("  use_backend {}", entry.second);
  if (!cluster.host.empty())
    write_name_backend(out, layout, add_file(cluster.ca));
}

void write_backend(config_writer& out, const haproxy_layout& layout,
                   const std::string& name, const backend& one,
                   const std::set<uint16_t>& taken_ports,
                   haproxy_config& config) {
  const auto& settings = one.routing.settings;
  const auto* mode = settings.is_http ? "http" : "tcp";
  for (auto port : one.routing.ports) {
    if (taken_ports.contains(port))
      continue;
    out.line("\nfrontend {} from agora-{}", frontend_name(port), mode);
    write_binds(out, tcp_hosts(layout, one.routing, port), port,
                settings.certificate.empty()
                  ? ""
                  : " ssl crt '" + settings.certificate + "'"
                      + (settings.is_grpc ? " alpn h2,http/1.1" : ""));
    if (layout.sources && !one.routing.public_ports.contains(port))
      out.line("  tcp-request connection reject unless {{ src -f {} }}",
               add_list_file(layout, *layout.sources, config));
    if (settings.is_http)
      write_frontend_rules(out, layout);
    out.line("  default_backend {}", name);
  }
  out.line("\nbackend {} from agora-{}", name, mode);
  out.line("  balance {}",
           settings.sticky && !settings.is_http ? "source" : settings.balance);
  if (settings.is_http)
    write_http_rules(out, layout, one.routing);
  else if (!settings.allowed_networks.empty())
    out.line("  tcp-request content reject unless {{ src {} }}",
             join_words(settings.allowed_networks));
  // The servers' lines say it, but their changes cause no reload.
  if (settings.is_grpc)
    out.line("  # The servers speak HTTP/2.");
  if (one.routing.holds)
    out.line("{}", hold_rules(one.routing));
  std::set<uint32_t> ids;
  for (const auto& [label, where] : servers_with_backup(one))
    out.text += fmt::format(
      "  server {} {}\n", label,
      server_arguments(label, where, take_server_id(label, ids), settings));
}

} // namespace

bool serves_https(const haproxy_layout& layout) {
  return layout.https
         && !(layout.served_certificates.empty()
              && layout.automatic.directory.empty());
}

haproxy_config render_haproxy_config(const haproxy_layout& layout,
                                     const backend_map& backends,
                                     const std::set<uint16_t>& taken_ports,
                                     const std::string& salt) {
  haproxy_config config;
  config_writer out;
  out.line("# Written by agorad discovery, which overwrites it.");
  out.line("global\n{}  default-path config",
           layout.is_standalone ? process_section : "");
  if (!layout.certificates.empty())
    out.line("  crt-base '{}'", layout.certificates);
  out.line(defaults_sections, haproxy_idle_timeout.count());
  out.line("\nbackend {} from agora-tcp", upgrades_table);
  out.line(
    "  stick-table type string len 512 size 20k expire 1d store conn_cnt");
  // Other configurations must load in a HAProxy without Lua.
  if (std::ranges::any_of(backends, [](const auto& entry) {
        return entry.second->routing.holds;
      })) {
    auto name = layout.file_prefix + "-" + fingerprint(hold_script) + ".lua";
    config.files[name] = hold_script;
    out.line("{}", hold_sections(name));
  }
  write_user_lists(out, layout);
  if (layout.http || serves_https(layout))
    write_shared_frontend(out, layout, backends, config);
  for (const auto& [name, one] : backends)
    write_backend(out, layout, name, *one, taken_ports, config);
  config.marker
    = "agora-"
      + fingerprint(out.without_servers + salt + layout.automatic.version);
  out.line("\nbackend {} from agora-tcp", config.marker);
  config.text = std::move(out.text);
  return config;
}

std::string unsupported_by(const haproxy_layout& layout, const route& routing) {
  const auto& settings = routing.settings;
  if (!settings.certificate.empty() && layout.certificates.empty())
    return "the label SSL_CERT needs --certificates";
  if (settings.redirects_to_https && !layout.https
      && layout.trusted_proxies.empty())
    return "http.httpsOnly or the label REDIRECT_TO_HTTPS needs --https-listen "
           "or "
           "--trusted-proxies";
  if (!settings.bind_address.empty()
      && settings.bind_address != layout.service_host
      && !means_all_addresses(layout.service_host))
    return "the label BIND_ADDR is not --service-host " + layout.service_host;
  if (routing.ports.empty() && !routing.matches.empty() && !layout.http
      && !layout.https)
    return "host names need --http-listen";
  return {};
}

std::vector<std::string> listen_hosts(const haproxy_layout& layout,
                                      const route& routing, bool is_public) {
  if (const auto& asked = routing.settings.bind_address; !asked.empty())
    return {asked};
  const auto& shared = layout.http ? layout.http : layout.https;
  return with_ipv6(layout,
                   is_public && shared ? shared->host : layout.service_host);
}

std::vector<std::string> tcp_hosts(const haproxy_layout& layout,
                                   const route& routing, uint16_t port) {
  if (routing.loopback_ports.contains(port))
    return {"127.0.0.1"};
  return listen_hosts(layout, routing, routing.public_ports.contains(port));
}

std::string frontend_name(uint16_t port) {
  return "agora-port-" + std::to_string(port);
}

} // namespace agora::discovery
