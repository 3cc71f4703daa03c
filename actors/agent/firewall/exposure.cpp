// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/firewall/exposure.hpp"

#include <algorithm>

namespace agora::firewall {

namespace {

using network::link_address;

constexpr int listed_limit = 50;

bool is_wildcard(const host_socket& socket) {
  return socket.address == "0.0.0.0" || socket.address == "::";
}

/// "::" may take IPv4 too.
bool listens_at(const host_socket& socket, const link_address& at) {
  return socket.address == at.address || socket.address == "::"
         || (socket.address == "0.0.0.0" && !network::is_ipv6(at.address));
}

struct exposure_judge {
  const rule_settings& settings;
  const network::RuleState& state;
  const host_rules& rules;
  bool blocks_bridge = false;

  bool is_guarded(const link_address& at, transport_port port) const {
    // The table of the cluster network guards vxlan, and WireGuard on the next
    // port answers only its peers.
    if (auto vxlan = state.network().port();
        port.is_udp && (port.number == vxlan || port.number == vxlan + 1))
      return true;
    auto admits_all
      = std::ranges::any_of(settings.admitted, [&](const auto& range) {
          return range.ends_with("/0")
                 && network::is_ipv6(range) == network::is_ipv6(at.address);
        });
    auto is_listed
      = std::ranges::any_of(state.sockets(), [&](const auto& socket) {
          return socket.port() == port.number && socket.is_udp() == port.is_udp
                 && (!socket.has_address() || socket.address() == at.address);
        });
    auto is_assigned = state.assigned().contains(port.number)
                       && (settings.scope == port_scope::cluster
                           || at.address != settings.address);
    return (is_listed || is_assigned) && !admits_all;
  }

  void add_open_ports(const link_address& at, const machine_sockets& machine,
                      std::set<transport_port>& open) const {
    for (const auto& socket : machine.servers)
      if (listens_at(socket, at) && !is_guarded(at, socket.port)
          && admits_stranger(rules.foreign, at, socket.port))
        open.insert(socket.port);
    // Their packets are forwarded, and skip the rules for input.
    for (auto port : rules.forwarded)
      if (!network::is_ipv6(at.address) && !is_guarded(at, port))
        open.insert(port);
    for (const auto& [owner, guest] : state.guests())
      for (const auto& one : guest.mappings())
        if (const transport_port port{static_cast<uint16_t>(one.host_port()),
                                      one.is_udp()};
            !network::is_ipv6(at.address) && !is_guarded(at, port)
            && !(blocks_bridge && guest.is_on_bridge()
                 && state.assigned().contains(port.number)))
          open.insert(port);
  }
};

} // namespace

doctor::Firewall describe_exposure(const rule_settings& settings,
                                   const network::RuleState& state,
                                   const host_rules& rules,
                                   const machine_sockets& machine) {
  doctor::Firewall report;
  report.set_kind(closer_of(rules, "input"));
  report.set_exposes_tasks(settings.exposes_tasks());
  report.set_blocks_bridge(
    settings.exposes_tasks()
    && closer_of(rules, "forward") != doctor::Firewall::NONE
    && closer_of(rules, "forward") != doctor::Firewall::FIREWALLD);
  const exposure_judge judge{settings, state, rules, report.blocks_bridge()};
  std::set<transport_port> open;
  // Behind a cloud's NAT, the public comes to the agent's address.
  std::vector<link_address> entrances;
  for (const auto& at : machine.addresses)
    if (network::is_public_address(at.address)) {
      report.add_public_addresses(at.address);
      judge.add_open_ports(at, machine, open);
      entrances.push_back(at);
    }
  for (const auto& at : machine.addresses)
    if (report.public_addresses().empty() && at.address == settings.address)
      entrances.push_back(at);
  report.set_public_port_count(static_cast<uint32_t>(open.size()));
  for (auto port : open)
    if (report.public_ports_size() < listed_limit)
      report.add_public_ports(to_string(port));
  std::set<transport_port> closed;
  for (const auto& socket : machine.servers)
    for (const auto& at : entrances)
      if (socket.uid == machine.balancer && is_wildcard(socket)
          && listens_at(socket, at)
          && !admits_stranger(rules.foreign, at, socket.port))
        closed.insert(socket.port);
  for (auto port : closed)
    if (report.closed_ports_size() < listed_limit)
      report.add_closed_ports(to_string(port));
  return report;
}

} // namespace agora::firewall
