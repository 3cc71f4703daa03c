// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/model/routing_view.hpp"

#include "actors/frameworks/definition/cluster_keys.hpp"
#include "actors/frameworks/service/model/port_promises.hpp"
#include "actors/frameworks/service/model/sleep_rule.hpp"

#include <algorithm>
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

} // namespace

void describe_for_routing(const Spec& spec, catalog::Definition& into) {
  const auto& app = spec.app();
  std::map<std::string, std::string> ordered;
  for (const auto& label : app.labels())
    if (label.first.starts_with("HAPROXY_"))
      ordered.emplace(label.first, label.second);
  for (const auto& defined : app.port_definitions()) {
    auto prefix = "HAPROXY_" + std::to_string(into.ports_size()) + "_";
    auto next = ordered.lower_bound(prefix);
    auto is_asked = (next != ordered.end() && next->first.starts_with(prefix))
                    || (into.ports().empty() && into.has_rule());
    // Balancers pass every policy, so they would open the port to everyone.
    auto is_private = is_on_cluster_network(app) && !is_asked;
    if (is_private)
      ordered[prefix + "ENABLED"] = "false";
    const auto* check = http_check_of(app, into.ports_size());
    auto is_watched = has_domain(app, into.ports_size(), into.has_rule());
    auto& port = *into.add_ports();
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
  return first;
}

} // namespace agora::service
