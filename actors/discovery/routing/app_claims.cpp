// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/routing/app_claims.hpp"

#include "runtime/base/digits.hpp"
#include "runtime/base/text_file.hpp"

#include <spdlog/fmt/fmt.h>

#include <array>

namespace agora::discovery {

namespace {

std::string match_claim(const request_match& match) {
  auto host = "host " + pattern_text(match.host_kind, match.host);
  // The path "/" is every path, and case must not be a way around a claim.
  auto path = "path " + ascii_lower(pattern_text(match.path_kind, match.path));
  if (match.host_kind == match_kind::any)
    return path;
  return match.path_kind == match_kind::any || path == "path /*"
           ? host
           : host + " with " + path;
}

/// What the apps of a group must agree on, or one would get past the rules of
/// the other.
std::string http_terms(const backend_settings& of) {
  auto terms = fmt::format("{} {} {}", of.is_grpc, of.main_host,
                           join_words(of.redirected_hosts));
  for (const auto& rule : of.access)
    terms += fmt::format(";{} {} {}", rule.path, join_words(rule.networks),
                         rule.users ? rule.users->second : "");
  return terms;
}

/// By the label that sets each.
claims settings_by_label(const backend_settings& of) {
  return {{"MODE", of.is_http ? "http" : "tcp"},
          {"BALANCE", of.balance},
          {"STICKY", fmt::to_string(of.sticky)},
          {"SSL_CERT", of.certificate},
          {"REDIRECT_TO_HTTPS", fmt::to_string(of.redirects_to_https)},
          {"USE_HSTS", fmt::to_string(of.hsts)},
          {"HTTP_BACKEND_PROXYPASS_PATH", of.stripped_path},
          {"BACKEND_NETWORK_ALLOWED_ACL", join_words(of.allowed_networks)},
          {"BIND_ADDR", of.bind_address},
          {"AGORA_HTTP", http_terms(of)}};
}

} // namespace

std::string backend_name(const std::string& pool_name, int index) {
  return pool_name + ":" + std::to_string(index);
}

std::string port_claim(uint16_t port, bool is_udp) {
  return "port " + std::to_string(port) + (is_udp ? "/udp" : "");
}

uint16_t claimed_port(std::string_view key) {
  constexpr std::string_view start = "port ";
  return key.starts_with(start)
           ? leading_number<uint16_t>(key.substr(start.size()))
           : 0;
}

wanted_claims claims_of(const catalog::Service& service,
                        const app_routes& routes,
                        const std::string& pool_name) {
  wanted_claims wanted;
  auto add = [&](const std::string& key, const std::string& terms) {
    if (wanted.all.emplace(key, terms).first->second != terms)
      wanted.doubled = key;
  };
  for (const auto& [index, port] : routes.ports) {
    auto name = backend_name(pool_name, index);
    for (const auto& match : port.routing.matches) {
      add(match_claim(match), name);
      // Apps of one framework may share a host name by path.
      if (match.host_kind != match_kind::any)
        add("any path of host " + pattern_text(match.host_kind, match.host),
            service.framework() + service.definition().owner());
    }
    if (const auto& file = port.routing.settings.certificate; !file.empty())
      add("certificate " + file, {});
    if (!routes.deployment_group.empty())
      for (const auto& [label, value] :
           settings_by_label(port.routing.settings))
        add(fmt::format("HAPROXY_{}_{} in group {}/{}", index, label,
                        service.framework(), routes.deployment_group),
            value);
  }
  wanted.required = wanted.all;
  for (const auto& [index, port] : routes.ports) {
    for (auto number : port.routing.ports)
      if (!port.routing.loopback_ports.contains(number))
        add(port_claim(number), backend_name(pool_name, index));
    for (auto number : port.routing.udp_ports)
      add(port_claim(number, true), backend_name(pool_name, index));
  }
  // A port on loopback yields to the app's others, and never costs it a route.
  for (const auto& [index, port] : routes.ports)
    for (auto number : port.routing.loopback_ports)
      wanted.all.emplace(port_claim(number), backend_name(pool_name, index));
  return wanted;
}

bool is_route_claim(const std::string& key) {
  return key.starts_with("host ") || key.starts_with("path ");
}

std::optional<shared_name> claimed_name(std::string_view key) {
  using type = shared_name::type;
  constexpr auto starts = std::to_array<std::pair<std::string_view, type>>({
    {"any path of host ", type::host},
    {"host ", type::host},
    {"path ", type::path},
    {"certificate ", type::certificate},
  });
  for (const auto& [start, what] : starts) {
    if (!key.starts_with(start))
      continue;
    key.remove_prefix(start.size());
    return parse_name(what, key.substr(0, key.find(' ')));
  }
  return std::nullopt;
}

} // namespace agora::discovery
