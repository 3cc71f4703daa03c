// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/model/routing_view.hpp"

#include "actors/frameworks/definition/cluster_keys.hpp"
#include "actors/frameworks/definition/definition_values.hpp"
#include "actors/frameworks/service/model/http_key.hpp"
#include "actors/frameworks/service/model/port_promises.hpp"
#include "actors/frameworks/service/model/published_ports.hpp"
#include "actors/frameworks/service/model/sleep_rule.hpp"

#include <algorithm>
#include <cmath>
#include <functional>
#include <map>

namespace agora::service {

namespace {

const HealthCheck* http_check_of(const App& app, int index) {
  auto found
    = std::ranges::find_if(app.health_checks(), [&](const auto& check) {
        return (check.protocol() == HealthCheck::HTTP
                || check.protocol() == HealthCheck::MESOS_HTTP)
               && !check.has_port()
               && check.port_index() == static_cast<uint32_t>(index);
      });
  return found != app.health_checks().end() ? &*found : nullptr;
}

std::string http_marker_of(int index) {
  return "HAPROXY_" + std::to_string(index) + "_" + http_marker_label;
}

/// Adds the rules that are not there yet, in the order of their paths.
void add_access(const App& app, catalog::Definition& into) {
  const std::map<std::string, Http::Access> rules{app.http().paths().begin(),
                                                  app.http().paths().end()};
  for (const auto& [path, rule] : rules) {
    catalog::Definition::PathAccess one;
    one.set_path(path);
    *one.mutable_rule() = rule;
    if (rule.has_users())
      one.set_role(app.role());
    if (std::ranges::none_of(into.access(), [&](const auto& known) {
          return known.SerializeAsString() == one.SerializeAsString();
        }))
      *into.add_access() = std::move(one);
  }
}

void describe_http(const App& app, catalog::Definition& into,
                   std::map<std::string, std::string>& labels) {
  if (const auto& http = app.http(); app.has_http()) {
    *into.mutable_http() = http;
    into.mutable_http()->clear_paths();
    add_access(app, into);
    auto restricts
      = !http.paths().empty() || http.https_only() || http.has_prefix();
    for (auto index : http_key_ports(app, into.has_rule()))
      labels[http_marker_of(index)] = restricts ? "acl" : "true";
  }
  // Docker's ports never cut a slow answer off.
  if (auto seconds = http_timeout_of(app);
      seconds > 0 || app.has_docker_rules())
    into.mutable_http()->set_timeout(
      std::to_string(seconds > 0 ? seconds : patient_http_timeout));
}

} // namespace

std::set<int> http_key_ports(const App& app, bool has_rule) {
  const auto& all = app.port_definitions();
  std::set<int> ports;
  for (int i = 0; i < all.size(); ++i)
    if (has_domain(app, i, has_rule)
        || (may_be_balanced(app, i) && port_label(app, i, "MODE") == "http"))
      ports.insert(i);
  for (int i = 0; i < all.size() && ports.empty(); ++i)
    if (may_be_balanced(app, i))
      ports.insert(i);
  // Another way to the same server would lead past the access rules.
  std::set<uint32_t> targets;
  for (auto index : ports)
    targets.insert(all[index].container_port());
  targets.erase(0);
  for (int i = 0; i < all.size(); ++i)
    if (may_be_balanced(app, i) && targets.contains(all[i].container_port()))
      ports.insert(i);
  return ports;
}

uint32_t http_timeout_of(const App& app) {
  if (!app.http().has_timeout())
    return 0;
  auto seconds = number_in(app.http().timeout(), measure::seconds).value_or(0);
  return seconds >= 1 && seconds <= longest_http_timeout
           ? static_cast<uint32_t>(std::ceil(seconds))
           : 0;
}

void add_next_access(const App& routed, const App& next,
                     catalog::Definition& into) {
  if (next.http().paths().empty())
    return;
  add_access(next, into);
  // Or its passwords would be asked for without TLS.
  if (next.http().https_only())
    into.mutable_http()->set_https_only(true);
  else if (!allows_plain_http(next.http()) && allows_plain_http(into.http()))
    into.mutable_http()->clear_https_only();
  for (auto index : http_key_ports(routed, into.has_rule())) {
    auto& label = *into.add_labels();
    label.set_key(http_marker_of(index));
    label.set_value("acl");
  }
}

void describe_for_routing(const Spec& spec, catalog::Definition& into) {
  const auto& app = spec.app();
  std::map<std::string, std::string> ordered;
  for (const auto& label : app.labels())
    if (label.first.starts_with("HAPROXY_"))
      ordered.emplace(label.first, label.second);
  std::multimap<int, published_port> published;
  for (auto& one : published_ports_of(app))
    published.emplace(one.index_in(app), one);
  for (const auto& defined : app.port_definitions()) {
    auto [first, last] = published.equal_range(into.ports_size());
    auto prefix = "HAPROXY_" + std::to_string(into.ports_size()) + "_";
    auto next = ordered.lower_bound(prefix);
    auto is_asked = (next != ordered.end() && next->first.starts_with(prefix))
                    || (into.ports().empty() && into.has_rule());
    // Balancers pass every policy, so they would open the port to everyone.
    auto is_private = is_on_cluster_network(app) && !is_asked;
    if (is_private && first == last)
      ordered[prefix + "ENABLED"] = "false";
    const auto* check = http_check_of(app, into.ports_size());
    auto is_watched = has_domain(app, into.ports_size(), into.has_rule());
    auto& port = *into.add_ports();
    for (; first != last; ++first)
      (first->second.is_udp ? port.mutable_public_udp_ports()
                            : port.mutable_public_tcp_ports())
        ->Add(first->second.number);
    if (is_watched)
      port.set_is_watched(true);
    port.set_name(defined.name());
    port.set_service_port(spec.has_pod() || is_private ? 0 : defined.port());
    port.set_protocol(defined.protocol());
    port.set_is_http(check != nullptr);
    if (check != nullptr && may_sleep(app))
      port.set_health_path((check->path().starts_with('/') ? "" : "/")
                           + check->path());
  }
  describe_http(app, into, ordered);
  for (const auto& [key, value] : ordered) {
    auto& label = *into.add_labels();
    label.set_key(key);
    label.set_value(value);
  }
  into.set_requires_ports(app.require_ports());
  if (spec.inferred())
    into.set_is_inferred(true);
  if (may_sleep(app))
    into.set_may_sleep(true);
}

std::optional<int> main_balanced_port(const App& app) {
  std::optional<int> first;
  for (int i = 0; i < app.port_definitions_size(); ++i) {
    auto prefix = "HAPROXY_" + std::to_string(i) + "_";
    auto label = std::bind_front(port_label, std::cref(app), i);
    if (!may_be_balanced(app, i))
      continue;
    if (!label("VHOST").empty())
      return i;
    auto is_private
      = is_on_cluster_network(app)
        && std::ranges::none_of(app.labels(), [&](const auto& one) {
             return one.first.starts_with(prefix);
           });
    auto has_service_port = label("PORT").empty()
                              ? !is_private && !app.require_ports()
                              : label("PORT") != "0";
    if (has_service_port && !first)
      first = i;
  }
  for (const auto& one : published_ports_of(app))
    if (!one.is_udp && !first)
      first = one.index_in(app);
  return first;
}

} // namespace agora::service
