// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/routing/app_routes.hpp"

#include "actors/discovery/routing/app_keys.hpp"
#include "actors/discovery/routing/port_labels.hpp"
#include "runtime/base/text_file.hpp"

#include <algorithm>
#include <charconv>

namespace agora::discovery {

namespace {

/// Of one app. HAProxy tries all matches with a path for each request.
constexpr size_t matches_limit = 256;
constexpr size_t notes_limit = 10;

status bad_label(const std::string& key, const std::string& why) {
  return fail(errc::invalid_argument,
              "label " + quoted_excerpt(key) + " " + why);
}

status too_many_matches(int index) {
  return bad_label("HAPROXY_" + std::to_string(index) + "_VHOST",
                   "gives the app more than " + std::to_string(matches_limit)
                     + " pairs of host and path");
}

/// Ignoring such a label could open a service that its owner has closed.
bool may_restrict_access(const catalog::Definition::Label& label) {
  auto text = ascii_lower(label.key() + " " + label.value());
  return std::ranges::any_of(
    std::array{"auth", "acl", "userlist", "bind", "ssl", "deny", "reject"},
    [&](const char* word) {
      return text.find(word) != std::string::npos;
    });
}

/// Splits "HAPROXY_0_MODE" into 0 and "MODE"; -1 for a label of the app.
std::pair<int, std::string_view> split_key(std::string_view key) {
  key.remove_prefix(std::min(key.size(), sizeof("HAPROXY")));
  uint16_t index = 0;
  auto [end, error]
    = std::from_chars(key.data(), key.data() + key.size(), index);
  auto rest = key.substr(static_cast<size_t>(end - key.data()));
  if (error != std::errc{} || !rest.starts_with('_'))
    return {-1, key};
  return {index, rest.substr(1)};
}

struct app_labels {
  std::vector<port_labels> ports;
  std::vector<std::string> groups;
};

status read_label(const catalog::Definition::Label& label, app_labels& all,
                  app_routes& routes) {
  auto [index, name] = split_key(label.key());
  const std::string value{trim_blanks(label.value())};
  auto note = [&](const char* text) {
    routes.notes.push_back("label " + quoted_excerpt(label.key()) + text);
  };
  const auto* reader = index >= 0 ? find_port_label(name) : nullptr;
  if (index < 0 && name == "GROUP") {
    all.groups = split_words(value, ", ");
  } else if (index < 0 && name == "DEPLOYMENT_GROUP") {
    if (!is_token(value, "._-", 100))
      return bad_label(label.key(), "must be letters, digits, '.', '_' or '-'");
    routes.deployment_group = value;
  } else if (index >= static_cast<int>(all.ports.size())) {
    note(" is for a port that the app does not have");
  } else if (reader != nullptr) {
    if (!reader->read(value, all.ports.at(index)))
      return bad_label(label.key(), std::string{"must be "} + reader->expected
                                      + ", not " + quoted_excerpt(value));
  } else if (may_restrict_access(label)) {
    return bad_label(label.key(), "is not supported, and may restrict access");
  } else {
    note(" is not supported, and has no effect");
  }
  return {};
}

bool serves_groups(const routing_options& options,
                   const std::vector<std::string>& groups) {
  return options.groups.empty() || std::ranges::count(options.groups, "*") > 0
         || std::ranges::find_first_of(groups, options.groups) != groups.end();
}

std::vector<request_match> matches_of(const port_labels& port) {
  std::vector<request_match> matches;
  for (auto match : port.hosts) {
    match.ignores_case = port.paths_ignore_case;
    if (port.paths.empty())
      matches.push_back(match);
    for (const auto& path : port.paths) {
      match.path_kind = match_kind::prefix;
      match.path = port.paths_ignore_case ? ascii_lower(path) : path;
      matches.push_back(match);
    }
  }
  return matches;
}

/// The first label of `settings` that only HTTP can honour; null for none.
const char* http_only_label(const backend_settings& settings) {
  if (settings.redirects_to_https)
    return "REDIRECT_TO_HTTPS";
  if (settings.hsts)
    return "USE_HSTS";
  if (!settings.stripped_path.empty())
    return "HTTP_BACKEND_PROXYPASS_PATH";
  auto reads_request
    = settings.balance.starts_with('u') || settings.balance.starts_with("hdr");
  return reads_request ? "BALANCE" : nullptr;
}

/// 0 for none.
uint16_t service_port_of(const catalog::Definition& app, int index,
                         const port_labels& port) {
  // With requirePorts, a balancer on an agent would take the instance's port.
  auto number = port.port.value_or(
    app.requires_ports() ? 0 : app.ports(index).service_port());
  return number <= UINT16_MAX ? static_cast<uint16_t>(number) : 0;
}

/// marathon-lb serves only apps with a group, and redirects only with a label.
/// Definitions that were written for it keep that rule.
bool has_marathon_lb_labels(const catalog::Definition& app,
                            const std::string& prefix) {
  return std::ranges::any_of(app.labels(), [&](const auto& label) {
    return label.key() == "HAPROXY_GROUP" || label.key() == prefix + "GROUP"
           || label.key() == prefix + "REDIRECT_TO_HTTPS";
  });
}

/// Apps have had UDP ports that nothing served, so only a label or `publish`
/// opens one.
route make_udp_route(const catalog::Definition& app, int index,
                     const port_labels& port) {
  route made;
  made.settings.bind_address = port.settings.bind_address;
  if (auto number = service_port_of(app, index, port);
      number > 0 && port.is_udp)
    made.udp_ports.insert(number);
  return made;
}

/// @param rule The matches of the app's rule, for its first port.
result<route> make_route(const catalog::Definition& app, int index,
                         const port_labels& port,
                         const std::vector<request_match>& rule) {
  auto prefix = "HAPROXY_" + std::to_string(index) + "_";
  if (!port.paths.empty() && port.hosts.empty())
    return bad_label(prefix + "PATH", "needs " + prefix + "VHOST");
  if (port.hosts.size() * std::max<size_t>(port.paths.size(), 1)
      > matches_limit)
    return too_many_matches(index);
  route made{port.settings, {}, matches_of(port)};
  made.matches.insert(made.matches.end(), rule.begin(), rule.end());
  made.settings.is_http
    = port.has_http_key
      || port.is_http.value_or(!made.matches.empty()
                               || app.ports(index).is_http());
  if (auto bad = port.has_http_key ? add_http_key(app, made) : status{})
    return bad;
  made.settings.prefers_https = !port.hosts.empty()
                                && !made.settings.allows_plain_http
                                && !has_marathon_lb_labels(app, prefix);
  made.settings.timeout_seconds = made.settings.is_http ? timeout_of(app) : 0;
  if (!made.settings.is_http && !made.matches.empty())
    return bad_label(prefix + "MODE", "must be http for a host name");
  if (const auto* name = http_only_label(made.settings);
      name != nullptr && !made.settings.is_http)
    return bad_label(prefix + name, "needs " + prefix + "MODE=http");
  if (auto number = service_port_of(app, index, port); number > 0)
    made.ports.insert(number);
  return made;
}

result<std::vector<request_match>> rule_of(const catalog::Definition& app,
                                           const port_labels& first,
                                           const routing_options& options) {
  if (app.has_rule() && first.is_http != false)
    return parse_rule(app.rule());
  // A rule would turn a TCP port into an HTTP one.
  if (options.routes_by_id && first.hosts.empty()
      && first.is_http.value_or(app.ports(0).is_http()))
    return parse_rule("path_beg -i " + app.id());
  return std::vector<request_match>{};
}

void add_loopback_port(const port_labels& port, const routing_options& options,
                       route& into, std::vector<std::string>& notes) {
  auto number = static_cast<uint16_t>(port.loopback_port);
  if (number != 0 && !options.serves_loopback)
    notes.push_back("port " + std::to_string(number)
                    + " on loopback needs the setting loopback-ports");
  else if (number != 0 && into.ports.insert(number).second)
    into.loopback_ports.insert(number);
}

status add_port(const catalog::Definition& app, int index,
                const app_labels& all, const routing_options& options,
                app_routes& routes) {
  const auto& port = all.ports.at(index);
  const auto& defined = app.ports(index);
  auto name = "port " + std::to_string(index);
  if (!port.enabled)
    return {};
  if (!serves_groups(options, port.groups.value_or(all.groups))) {
    routes.has_other_group = true;
    return {};
  }
  auto is_udp = defined.protocol() == "udp" || port.is_udp;
  auto rule = index == 0 && !is_udp ? rule_of(app, port, options)
                                    : std::vector<request_match>{};
  auto made = !rule    ? result<route>{rule.error()}
              : is_udp ? result<route>{make_udp_route(app, index, port)}
                       : make_route(app, index, port, *rule);
  if (!made)
    return made.error();
  add_public_ports(defined, *made);
  if (!is_udp)
    add_loopback_port(port, options, *made, routes.notes);
  if (!made->udp_ports.empty() && !port.settings.allowed_networks.empty())
    return bad_label("HAPROXY_" + std::to_string(index)
                       + "_BACKEND_NETWORK_ALLOWED_ACL",
                     "cannot restrict UDP");
  if (is_udp && !made->is_reachable())
    routes.notes.push_back(name + " is UDP, which is not balanced");
  else if (!made->is_reachable())
    routes.notes.push_back(name + " is not balanced without the label HAPROXY_"
                           + std::to_string(index) + "_PORT or a host name");
  else
    routes.ports[index] = {std::move(*made), port.weight};
  return {};
}

} // namespace

bool may_stand_in(const catalog::Definition& valid,
                  const catalog::Definition& bad) {
  auto essence = [](const catalog::Definition& app) {
    catalog::Definition kept;
    *kept.mutable_ports() = app.ports();
    *kept.mutable_access() = app.access();
    if (app.has_http())
      *kept.mutable_http() = app.http();
    for (const auto& label : app.labels())
      if (auto name = split_key(label.key()).second;
          may_restrict_access(label) || name == "ENABLED" || name == "GROUP")
        *kept.add_labels() = label;
    return kept.SerializeAsString();
  };
  return essence(valid) == essence(bad);
}

result<app_routes> read_routes(const catalog::Definition& app,
                               const routing_options& options) {
  app_routes routes;
  app_labels all;
  all.ports.resize(app.ports_size());
  for (const auto& label : app.labels())
    if (auto bad = read_label(label, all, routes))
      return bad;
  size_t matches = 0;
  for (int index = 0; index < app.ports_size(); ++index) {
    if (auto bad = add_port(app, index, all, options, routes))
      return bad;
    if (routes.ports.contains(index))
      matches += routes.ports[index].routing.matches.size();
    if (matches > matches_limit)
      return too_many_matches(index);
  }
  if (app.has_rule() && (all.ports.empty() || all.ports[0].is_http == false))
    routes.notes.emplace_back("its rule has no effect without an HTTP port");
  if (routes.notes.size() > notes_limit) {
    routes.notes.resize(notes_limit);
    routes.notes.emplace_back("there are more notes");
  }
  return routes;
}

} // namespace agora::discovery
