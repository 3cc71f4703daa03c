// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/firewall/guest_ports.hpp"

#include "runtime/base/replace_file.hpp"
#include "runtime/network/address_plan.hpp"
#include "runtime/network/network_programs.hpp"
#include "runtime/process/cgroup_files.hpp"

#include <algorithm>

namespace agora::firewall {

guest_ports::guest_ports(rule_keeper& rules, v1::NetworkInfo& wanted)
  : rules_(rules),
    is_own_(rules.takes_guests(
      std::ranges::count(wanted.port_mappings(), std::string{"udp"},
                         &v1::NetworkInfo::PortMapping::protocol)
      > 0)) {
  if (is_own_)
    mappings_.Swap(wanted.mutable_port_mappings());
}

status guest_ports::add(const std::filesystem::path& group,
                        const std::string& key, const network_attachment& place,
                        network::RuleState::Guest guest) const {
  if (!guest.is_on_bridge() && mappings_.empty())
    return {};
  if (is_own_)
    guest.set_address(
      network::parse_ipv4(place.info.ip_addresses(0).ip_address()).value_or(0));
  for (const auto& one : mappings_) {
    auto& added = *guest.add_mappings();
    added.set_host_port(one.host_port());
    added.set_port(one.container_port());
    added.set_is_udp(one.protocol() == "udp");
  }
  // A mapped port also answers on the machine's loopback.
  if (!mappings_.empty())
    write_small_file(
      "/proc/sys/net/ipv4/conf/" + place.host_link + "/route_localnet", "1");
  auto err = replace_file(group / "guest", key);
  return err ? err : rules_.add_guest(key, guest);
}

status group_masqueraded_link(const cni_network& network,
                              const network_attachment& place) {
  auto masquerades = [](const json_value& plugin) {
    const auto& type = plugin["type"].text();
    return (type == "bridge" || type == "ptp") && plugin["ipMasq"].is_true();
  };
  // Without ip, the machine has no tunnel.
  if (std::ranges::none_of(network.plugins, masquerades)
      || place.host_link.empty() || find_host_program("ip").empty())
    return {};
  return network::run_command("ip link set dev " + place.host_link + " group "
                              + std::to_string(masqueraded_link_group));
}

void release_guest(rule_keeper& rules, const std::filesystem::path& group) {
  if (auto key = read_small_file(group / "guest"); !key.empty())
    rules.remove_guest(key);
}

} // namespace agora::firewall
