// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/codec/balancer_codec.hpp"

#include "actors/frameworks/definition/definition_codec.hpp"
#include "actors/frameworks/definition/task_network.hpp"
#include "actors/frameworks/service/model/http_key.hpp"
#include "actors/frameworks/service/model/port_promises.hpp"
#include "actors/frameworks/service/model/published_ports.hpp"
#include "actors/frameworks/service/model/routing_view.hpp"
#include "actors/frameworks/service/model/sleep_rule.hpp"
#include "runtime/base/digits.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"

#include <algorithm>

namespace agora::service {

namespace {

bool has_access_rules(const json_value& paths) {
  return std::ranges::any_of(paths.members(), [](const auto& one) {
    return one.first.starts_with('/')
           && !(one.second["allow"].is_null() && one.second["users"].is_null());
  });
}

/// Of a repeated key, only the last would count.
void refuse_dropped_members(const json_value& holder, const std::string& path,
                            findings& found) {
  std::set<std::string> seen;
  for (const auto& [key, value] : holder.members()) {
    auto place = path + (key.starts_with('/') ? "" : "/") += key;
    found.require(seen.insert(key).second, place, "is there twice");
    if (key.starts_with('/') || key == "allow" || key == "users")
      found.require(!is_blank(value), place, "has no value");
    if (key == "users" && !value.is<json_object>())
      found.reject(place, "must be {secret: NAME}");
    if (found.errors.empty())
      refuse_dropped_members(value, place, found);
  }
}

void add_published_target(App& app, const published_port& wanted) {
  uint16_t number = 0;
  if (!has_own_network(app) || !read_decimal(wanted.target, number)
      || number == 0 || wanted.index_in(app) >= 0)
    return;
  auto& port = *app.add_port_definitions();
  port.set_container_port(number);
  port.set_protocol(wanted.protocol());
  // By its name, a rolling upgrade finds it among ports in another order.
  port.set_name(wanted.protocol() + ("-" + wanted.target));
  if (!has_named_network(app))
    port.set_host_port(0);
  set_defaults(port);
}

void validate_published_port(const App& app, const published_port& one,
                             const std::string& path, findings& found) {
  auto index = one.index_in(app);
  if (!found.require(
        index >= 0, path,
        std::string{"the app has no "} + one.protocol() + " port " + one.target
          + (has_own_network(app)
               ? ""
               : "; on the host's network, name one of its "
                 "portDefinitions, as in 2222:default or 53:dns/udp")))
    return;
  const auto& port = app.port_definitions(index);
  found.require(
    (app.require_ports() ? port.port() : port.host_port()) != one.number, path,
    "is also its host port, which a balancer on that machine would take");
  found.require(!is_disabled_port(app, index), path,
                "contradicts its port's label ENABLED");
  found.require(
    !one.is_udp
      || (!may_sleep(app)
          && port_label(app, index, "BACKEND_NETWORK_ALLOWED_ACL").empty()),
    path, "UDP neither wakes an app nor has an allow-list");
}

void complete_published_ports(App& app, const std::string& path,
                              findings& found) {
  constexpr int published_limit = 100;
  if (!found.require(app.publish_size() <= published_limit, path,
                     "has more than 100 items"))
    return;
  std::set<std::string> names;
  for (int i = 0; i < app.publish_size(); ++i) {
    auto one = parse_published_port(app.publish(i));
    auto place = item_path(path, i);
    if (!one) {
      found.reject(place, R"(must be like "25", "25:2525" or "51820/udp", not )"
                            + quoted_excerpt(app.publish(i)));
      continue;
    }
    found.require(names.insert(one->name()).second, place, "is there twice");
    add_published_target(app, *one);
    validate_published_port(app, *one, place, found);
  }
}

void validate_http(const App& app, const std::string& path, findings& found) {
  const auto& http = app.http();
  if (auto bad = check_http_key(http))
    return found.reject(path, text_of(bad));
  found.require(!http.has_timeout() || http_timeout_of(app) > 0,
                path + "/timeout", "must be from 1s to 24h, as in 10m");
  auto ports = http_key_ports(app, false);
  found.require(!ports.empty(), path, "needs a TCP port that is balanced");
  std::vector<std::string> domains;
  size_t with_domains = 0;
  for (auto index : ports) {
    found.require(port_label(app, index, "MODE") != "tcp", path,
                  "contradicts its port's label MODE");
    for (const std::string label : {"PATH", "HTTP_BACKEND_PROXYPASS_PATH"})
      found.require(!http.has_prefix()
                      || port_label(app, index, label.c_str()).empty(),
                    path + "/prefix", "contradicts its port's label " + label);
    // The label would give a restricted page a second path.
    found.require(
      http.paths().empty()
        || port_label(app, index, "HTTP_BACKEND_PROXYPASS_PATH").empty(),
      path + "/paths",
      "needs stripPrefix in place of the label HTTP_BACKEND_PROXYPASS_PATH");
    if (auto own = domains_of(app, index); !own.empty() && ++with_domains == 1)
      domains = std::move(own);
  }
  found.require(!domains.empty() || !(http.https_only() || http.has_prefix()),
                path, "httpsOnly and prefix need domains");
  if (!http.paths().empty()
      && std::ranges::any_of(app.labels(), [](const auto& label) {
           return label.first.starts_with("traefik.")
                  && !(label.first == "traefik.enable"
                       && label.second == "false");
         }))
    found.warn(
      path + "/paths",
      "Traefik gets no instances of this app, since it would not obey these "
      "rules; use Agora's balancer, or a middleware in their place");
  for (const auto& host : http.redirect_from())
    found.require(
      with_domains == 1 && !domains[0].starts_with('*')
        && std::ranges::count(domains, ascii_lower(host)) == 0,
      path + "/redirectFrom",
      host + " must not be in domains, and needs a first domain to lead to");
}

} // namespace

void prepare_balancer_keys(json_value& definition, const std::string& path,
                           findings& found) {
  for (const auto& [key, value] : definition.members())
    if (key != "http"
        && (has_access_rules(value) || has_access_rules(value["paths"])))
      found.reject((path + "/").append(key),
                   "unknown key; access rules belong in http.paths");
  for (const auto& [key, value] : definition.members())
    if (field_of_key(*Http::descriptor(), key) != nullptr)
      found.warn((path + "/").append(key), "belongs within http");
  refuse_dropped_members(definition["http"], path + "/http", found);
  const auto& container = definition["container"];
  if (!is_blank(definition["publish"]) && !container["docker"].is_null()
      && container["docker"]["network"].is_null()
      && definition["networks"].is_null() && definition["ipAddress"].is_null()
      && definition["portDefinitions"].is_null())
    definition.set("networks",
                   json_array(1, json_object{{"mode", bridge_mode}}));
}

void complete_balancer_keys(App& app, const std::string& path,
                            findings& found) {
  found.require(!app.has_tenant() || app.publish().empty(), path + "/publish",
                "a tenant's API is not published");
  complete_published_ports(app, path + "/publish", found);
  if (app.has_http())
    validate_http(app, path + "/http", found);
}

} // namespace agora::service
