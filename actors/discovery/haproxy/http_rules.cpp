// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/haproxy/http_rules.hpp"

#include "actors/discovery/certificate_follower.hpp"
#include "actors/discovery/haproxy/server_stats.hpp"
#include "runtime/security/crypto.hpp"

#include <algorithm>

namespace agora::discovery {

namespace {

constexpr std::string_view path_variable_rules
  = R"(  acl odd_path path -m reg '%|//|/[.]|;|\x5c'
  http-request set-var(txn.path) path
  http-request set-var(txn.path) 'path,url_dec,regsub(\x5c,/,g),regsub(";[^/]*",,g),regsub("/([.]?/)+|/[.]$",/,g)' if odd_path
  http-request set-var(txn.unclear) bool(1) if odd_path !{ path,url_dec -m found } || odd_path { var(txn.path) -m dir .. }
  http-request set-var(txn.unclear) bool(1) if odd_path { path -i -m reg '%00|;[^/]*(%2f|%5c|\x5c)' } || !{ url -i -m beg / http:// https:// })";

// Servers that follow CGI read `_` in a header's name as `-`.
constexpr std::string_view address_headers
  = "^(x[-_]forwarded[-_]|forwarded$|(x[-_]real|((x|true)[-_])?client|"
    "cf[-_]connecting)[-_]ip$)";

// A trusted proxy does not set these, and passes on what its client has sent.
constexpr std::string_view relayed_address_headers
  = "^(forwarded$|(x[-_])?client[-_]ip$|x_(forwarded|real)|x-(forwarded|real)_"
    ")";

constexpr std::string_view compressed_types
  = "text/html text/plain text/css text/csv text/xml text/javascript "
    "application/javascript application/json application/xml application/wasm "
    "image/svg+xml";

/// The sample that has the client's address.
std::string_view client_sample(const haproxy_layout& layout) {
  return layout.trusted_proxies.empty() ? "src" : "var(txn.client)";
}

std::string user_list_name(const users_secret& secret) {
  return "agora-users-"
         + encode_hex(sha256_of(secret.first + "\n" + secret.second));
}

void write_strict_headers(config_writer& out, const haproxy_layout& layout) {
  out.line("  http-request del-header '{}' -m reg{}", address_headers,
           layout.trusted_proxies.empty() ? "" : " unless trusted");
  if (!layout.trusted_proxies.empty())
    out.line("  http-request del-header '{}' -m reg", relayed_address_headers);
  for (const auto* name : {"X-Forwarded-For", "X-Real-IP"})
    out.line("  http-request set-header {} %[{}]", name, client_sample(layout));
}

/// Holds only after write_forwarding_headers. Of a list, the first is the
/// client's.
constexpr std::string_view came_by_https
  = "{ req.hdr(X-Forwarded-Proto,1) -i https }";

void write_forwarding_headers(config_writer& out,
                              const haproxy_layout& layout) {
  if (layout.is_strict)
    write_strict_headers(out, layout);
  else
    out.line("  option forwardfor");
  if (layout.trusted_proxies.empty()) {
    out.line("  http-request set-header X-Forwarded-Port %[dst_port]");
    out.line(
      "  http-request set-header X-Forwarded-Proto %[ssl_fc,iif(https,http)]");
    return;
  }
  if (!layout.is_strict) {
    out.line("  http-request del-header x-forwarded- -m beg unless trusted");
    out.line("  http-request del-header forwarded unless trusted");
  }
  out.line("  acl has_port req.hdr(X-Forwarded-Port) -m found");
  out.line("  acl has_proto req.hdr(X-Forwarded-Proto) -m found");
  // This proxy's port would not fit another's protocol.
  out.line("  http-request set-header X-Forwarded-Port %[dst_port] if "
           "!has_port !has_proto");
  out.line("  http-request set-header X-Forwarded-Proto "
           "%[ssl_fc,iif(https,http)] if !has_proto");
}

/// Only the shared frontend sets txn.host.
void write_redirect(config_writer& out, const haproxy_layout& layout,
                    bool to_https, const std::string& host,
                    const std::string& condition) {
  const uint16_t usual_port = to_https ? 443 : 80;
  auto write = [&](uint16_t port, std::string_view more) {
    out.line(
      "  http-request redirect code 301 location {}://{}{}%[pathq] if {}{}",
      to_https ? "https" : "http", host,
      port == usual_port ? "" : fmt::format(":{}", port), condition, more);
  };
  if (!layout.trusted_proxies.empty())
    write(usual_port, " trusted");
  const auto& listener = to_https ? layout.https : layout.http;
  write(listener ? listener->port : usual_port, "");
}

void write_redirects(config_writer& out, const haproxy_layout& layout,
                     const backend_settings& settings) {
  if (!settings.redirected_hosts.empty()) {
    out.line("  acl moved var(txn.host) -m str {}",
             join_words(settings.redirected_hosts));
    write_redirect(out, layout, true, settings.main_host,
                   settings.redirects_to_https
                     ? "moved"
                     : fmt::format("moved {}", came_by_https));
    if (!settings.redirects_to_https)
      write_redirect(out, layout, false, settings.main_host, "moved");
  }
  if (settings.redirects_to_https)
    write_redirect(
      out, layout, true, "%[var(txn.host)]",
      fmt::format("!{} {{ var(txn.host) -m found }}", came_by_https));
}

/// A host without a certificate keeps plain HTTP, since a redirect
/// would take it off the air.
void write_default_redirect(config_writer& out, const haproxy_layout& layout,
                            const route& routing) {
  std::set<std::string> hosts;
  for (const auto& match : routing.matches)
    if (auto host = certificate_host(match);
        layout.automatic.redirected_hosts.contains(host))
      hosts.insert(std::move(host));
  for (const auto& host : hosts)
    if (host.starts_with('*'))
      out.line("  acl secured var(txn.host) -m end '{}'", host.substr(1));
    else
      out.line("  acl secured var(txn.host) -m str '{}'", host);
  if (!hosts.empty())
    write_redirect(out, layout, true, "%[var(txn.host)]",
                   fmt::format("secured !{}", came_by_https));
}

/// Keeps the passwords of a path off plain HTTP. A port of the app's own has no
/// HTTPS to redirect to.
void write_tls_demand(config_writer& out, const haproxy_layout& layout,
                      size_t path) {
  auto is_plain = fmt::format("path{} !{}", path, came_by_https);
  if (serves_https(layout) || !layout.trusted_proxies.empty())
    write_redirect(out, layout, true, "%[var(txn.host)]",
                   is_plain + " { var(txn.host) -m found }");
  out.line("  http-request deny deny_status 403 content-type text/plain string "
           "'This path has passwords, so it needs HTTPS.' if {}",
           is_plain);
}

/// Case is ignored, because many servers ignore it. Addresses come first, so
/// that no stranger can try passwords.
void write_access_rules(config_writer& out, const haproxy_layout& layout,
                        const backend_settings& settings) {
  const auto& rules = settings.access;
  write_path_variables(out);
  // On a port of its own, /admin would reach the page of /PREFIX/admin.
  if (const auto& prefix = settings.stripped_path;
      !prefix.empty() && prefix.find('%') == std::string::npos)
    out.line(
      "  http-request set-var-fmt(txn.path) '{0}%[var(txn.path)]' unless "
      "{{ path -m str '{0}' }} || {{ path -m beg '{0}/' }}",
      prefix);
  out.line(
    "  http-request deny deny_status 400 if {{ var(txn.unclear) -m found }}");
  for (size_t i = 0; i < rules.size(); ++i) {
    out.line("  acl path{} var(txn.path) -i -m beg '{}/'", i, rules[i].path);
    if (!rules[i].path.empty())
      out.line("  acl path{} var(txn.path) -i -m str '{}'", i, rules[i].path);
    if (!rules[i].networks.empty())
      out.line("  http-request deny if path{} !{{ {} -m ip {} }}", i,
               client_sample(layout), join_words(rules[i].networks));
  }
  for (size_t i = 0; i < rules.size(); ++i)
    if (rules[i].users && !settings.allows_plain_http)
      write_tls_demand(out, layout, i);
  for (size_t i = 0; i < rules.size(); ++i)
    if (const auto& users = rules[i].users;
        users && layout.users.contains(*users))
      out.line("  http-request auth realm Restricted if path{} "
               "!{{ http_auth({}) }}",
               i, user_list_name(*users));
    else if (users)
      out.line("  http-request deny deny_status 503 if path{}", i);
}

void write_server_settings(config_writer& out,
                           const backend_settings& settings) {
  constexpr uint32_t tunnel_seconds = 3'600;
  if (auto seconds = settings.timeout_seconds; seconds > 0)
    out.line("  timeout server {}s\n  timeout tunnel {}s", seconds,
             std::max(seconds, tunnel_seconds));
  if (settings.compresses)
    out.line("  compression algo gzip\n  compression type {}",
             compressed_types);
}

} // namespace

void write_path_variables(config_writer& out) {
  out.line("{}", path_variable_rules);
}

void write_frontend_rules(config_writer& out, const haproxy_layout& layout) {
  constexpr int trusted_hops_limit = 4;
  if (!layout.trusted_proxies.empty()) {
    out.line("  acl from_proxy var(txn.client) -m ip {}",
             join_words(layout.trusted_proxies));
    out.line("  http-request set-var(txn.client) src");
    // Each proxy appends its peer. What stands before that is the client's
    // text. An entry that is no address gives 0.0.0.0, which ends the search.
    for (int hop = 1; hop <= trusted_hops_limit; ++hop) {
      auto entry = fmt::format("(X-Forwarded-For,-{})", hop);
      out.line("  http-request set-var(txn.client) ipv4(0.0.0.0) if from_proxy "
               "{{ req.hdr{0} -m found }} !{{ req.hdr_ip{0} -m found }}\n"
               "  http-request set-var(txn.client) req.hdr_ip{0} if from_proxy",
               entry);
    }
  }
  if (!layout.logs_requests)
    return;
  out.line("  log stdout len 2048 format raw local0 info");
  out.line("  option dontlognull");
  out.line("  log-format '%[date(0,ms)] %b {} %ST %Ta %B %HM %HPO "
           "%[var(txn.host)]'",
           layout.trusted_proxies.empty() ? "%ci" : "%[var(txn.client)]");
}

void write_user_lists(config_writer& out, const haproxy_layout& layout) {
  for (const auto& [secret, users] : layout.users) {
    out.line("\nuserlist {}", user_list_name(secret));
    for (const auto& [name, hash] : users)
      out.line("  user '{}' password '{}'", name, hash);
  }
}

void write_name_rules(config_writer& out, haproxy_layout layout) {
  // Masters must be able to trust the client's address.
  layout.is_strict = true;
  if (!layout.trusted_proxies.empty())
    out.line("  acl trusted src {}", join_words(layout.trusted_proxies));
  write_forwarding_headers(out, layout);
  write_redirect(out, layout, true, layout.automatic.name.host,
                 fmt::format("!{}", came_by_https));
}

void write_http_rules(config_writer& out, const haproxy_layout& layout,
                      const route& routing) {
  const auto& settings = routing.settings;
  if (!settings.allowed_networks.empty())
    out.line("  http-request deny unless {{ {} {} }}",
             layout.is_strict && !layout.trusted_proxies.empty()
               ? "var(txn.client) -m ip"
               : "src",
             join_words(settings.allowed_networks));
  if (!layout.trusted_proxies.empty())
    out.line("  acl trusted src {}", join_words(layout.trusted_proxies));
  write_forwarding_headers(out, layout);
  // Before the access rules, which would ask for a password without TLS.
  write_redirects(out, layout, settings);
  if (settings.prefers_https && !settings.redirects_to_https && layout.https)
    write_default_redirect(out, layout, routing);
  if (!settings.access.empty())
    write_access_rules(out, layout, settings);
  write_server_settings(out, settings);
  out.line("  http-request disable-l7-retry unless METH_GET");
  // A response's rules cannot read the request.
  if (settings.hsts)
    out.line("  http-request set-var(txn.https) bool(1) if {}", came_by_https);
  if (const auto& prefix = settings.stripped_path; !prefix.empty()) {
    out.line("  http-request set-path %[path]/ if {{ path -m str '{}' }}",
             prefix);
    out.line(
      "  http-request set-path %[path,bytes({})] if {{ path -m beg '{}/' }}",
      prefix.size(), prefix);
  }
  if (settings.hsts)
    out.line("  http-response set-header Strict-Transport-Security "
             "max-age=15768000 if {{ var(txn.https) -m found }}");
  out.line("  http-response set-var(txn.server) srv_name if {{ status 101 }}");
  out.line("  http-response track-sc2 be_name,concat(/,txn.server) table {} if "
           "{{ status 101 }}",
           upgrades_table);
  // Dynamic cookies follow from a server's address, so all balancers agree.
  if (settings.sticky) {
    out.line("  cookie agora_server insert indirect nocache dynamic");
    out.line("  dynamic-cookie-key agora");
  }
}

} // namespace agora::discovery
