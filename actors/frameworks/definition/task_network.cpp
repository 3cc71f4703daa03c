// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/task_network.hpp"

#include "actors/frameworks/definition/cluster_keys.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/release.hpp"
#include "runtime/network/network_keys.hpp"

#include <algorithm>
#include <map>

namespace agora::service {

namespace {

/// For a mapping that names neither port. It follows from the definition, and
/// lies above Linux' ports for outgoing connections.
uint32_t chosen_container_port(const App& app, int index) {
  constexpr uint32_t first_port = 61'000;
  const auto& all = app.port_definitions();
  auto port = first_port + index;
  while (std::ranges::count(all, port, &PortDefinition::container_port) > 0)
    port += all.size();
  return port;
}

void add_mappings(const App& app, const port_list& host_ports,
                  v1::NetworkInfo& network) {
  for (int i = 0; i < host_ports.size(); ++i) {
    const auto& port = app.port_definitions(i);
    if (host_ports[i] == 0
        || (has_named_network(app) && !port.network_names().empty()
            && port.network_names(0) != network.name()))
      continue;
    for (const auto& protocol : split_words(port.protocol(), ",")) {
      auto& mapping = *network.add_port_mappings();
      mapping.set_host_port(host_ports[i]);
      mapping.set_container_port(inner_port(app, host_ports, i));
      mapping.set_protocol(protocol);
    }
  }
}

std::map<std::string, std::string> network_labels(const App& app,
                                                  const Network& wanted) {
  std::map<std::string, std::string> labels(wanted.labels().begin(),
                                            wanted.labels().end());
  if (!is_on_cluster_network(app) || wanted.name() != app.network())
    return labels;
  if (app.has_id())
    labels[network::name_label] = app.id();
  if (app.has_allow())
    labels[network::closed_label] = "true";
  if (auto bits = parse_bandwidth(app.bandwidth()))
    labels[network::bandwidth_label] = std::to_string(*bits);
  if (app.internal())
    labels[network::internal_label] = "true";
  return labels;
}

void add_network_label(v1::NetworkInfo& network, const std::string& key,
                       const std::string& value) {
  auto& label = *network.mutable_labels()->add_labels();
  label.set_key(key);
  label.set_value(value);
}

} // namespace

bool has_named_network(const App& app) {
  return !app.networks().empty() && app.networks(0).mode() == named_mode;
}

bool has_own_network(const App& app) {
  return has_named_network(app)
         || (!app.networks().empty() && app.networks(0).mode() == bridge_mode);
}

bool takes_host_port(const App& app, int index) {
  return !has_named_network(app) || app.port_definitions(index).has_host_port();
}

bool names_host_port(const App& app, const PortDefinition& port) {
  return app.require_ports() ? port.port() != 0 : port.host_port() != 0;
}

port_list spread_host_ports(const App& app,
                            const std::vector<uint32_t>& taken) {
  port_list ports;
  size_t next = 0;
  for (int i = 0; i < app.port_definitions_size(); ++i)
    ports.Add(takes_host_port(app, i) ? taken.at(next++) : 0);
  return ports;
}

uint32_t inner_port(const App& app, const port_list& host_ports, int index) {
  if (auto port = app.port_definitions(index).container_port(); port != 0)
    return port;
  return host_ports[index] != 0 ? host_ports[index]
                                : chosen_container_port(app, index);
}

void add_network(const App& app, const port_list& host_ports,
                 v1::ContainerInfo& info) {
  info.set_type(info.has_docker() ? v1::ContainerInfo::DOCKER
                                  : v1::ContainerInfo::MESOS);
  if (!has_named_network(app)) {
    info.add_network_infos()->set_name("bridge");
    return add_mappings(app, host_ports, *info.mutable_network_infos(0));
  }
  for (const auto& wanted : app.networks()) {
    auto& network = *info.add_network_infos();
    network.set_name(wanted.name());
    for (const auto& [key, value] : network_labels(app, wanted))
      add_network_label(network, key, value);
    static_assert(this_release == 25, "only 0.24 needs this guard: delete it");
    if (app.internal())
      add_network_label(network, network::bandwidth_label,
                        network::internal_guard);
    add_mappings(app, host_ports, network);
  }
}

const std::string& routed_network(const App& app) {
  for (const auto& port : app.port_definitions())
    if (!port.network_names().empty())
      return port.network_names(0);
  return app.networks(0).name();
}

} // namespace agora::service
