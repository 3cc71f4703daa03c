// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/isolation/bridge_network.hpp"

#include "runtime/isolation/host_program.hpp"
#include "runtime/network/address_plan.hpp"

namespace agora {

std::string missing_for_bridge(const cni_settings& settings) {
  for (const auto* plugin : {"bridge", "host-local", "portmap"})
    if (find_host_program(plugin, settings.plugins).empty())
      return "install the CNI plugins (containernetworking-plugins) in "
             + settings.plugins;
  return find_host_program("iptables").empty() ? "install iptables" : "";
}

cni_network bridge_network(const cni_settings& settings, bool masquerades,
                           bool has_resolver) {
  // All agents of a host share the bridge, and so its addresses.
  const json_object addresses{
    {"type", "host-local"},
    {"subnet", settings.bridge_subnet},
    {"dataDir", "/run/agora/cni"},
    {"routes", json_array(1, json_object{{"dst", "0.0.0.0/0"}})}};
  json_value plugin = json_object{
    {"cniVersion", "0.4.0"}, {"name", "agora"},   {"type", "bridge"},
    {"bridge", "agora0"},    {"isGateway", true}, {"ipMasq", masquerades},
    {"hairpinMode", true},   {"ipam", addresses}};
  if (auto range = network::parse_subnet(settings.bridge_subnet);
      range && has_resolver) {
    auto gateway = network::ipv4_text(network::gateway_of(range->first));
    // The attempts outlast a restart of the agent.
    plugin.set("dns",
               json_object{{"nameservers", json_array(1, gateway)},
                           {"options", json_array{"timeout:3", "attempts:5"}}});
  }
  return {"agora", json_array(1, plugin)};
}

} // namespace agora
