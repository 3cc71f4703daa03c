// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/firewall/rule_settings.hpp"
#include "runtime/network/address_plan.hpp"

#include <spdlog/fmt/fmt.h>

#include <string>
#include <vector>

namespace agora::network {

inline constexpr const char* tunnel_device = "agora-vx";

/// In bytes.
inline constexpr uint32_t vxlan_overhead = 50;
inline constexpr uint32_t wireguard_overhead = 60;

/// In a packet's mark: it is for another machine's own address, and is routed
/// into WireGuard. In a flow's mark: it has come from there.
inline constexpr uint32_t diverted_bit = 0x10000000;

using firewall::resolver_port;

/// What the agent has found out about its machine.
struct machine_facts {
  /// Why it cannot join the network; empty if it can.
  std::string obstacle = {};
  ipv4 address = 0;
  /// Of the path between machines.
  uint32_t path_mtu = 0;
  /// Empty without the program wg.
  std::string public_key = {};
  /// The ids of --network-users.
  std::vector<std::string> users = {};
  std::vector<uint16_t> master_ports = {};

  friend bool operator==(const machine_facts&, const machine_facts&) = default;
};

/// An agent on another machine.
struct peer_node {
  std::string agent_id;
  subnet tasks;
  ipv4 address = 0;
  std::string public_key = {};

  friend bool operator==(const peer_node&, const peer_node&) = default;
};

/// All that an agent's chains and devices depend on. They are made again when
/// it changes.
struct node_layout {
  subnet range;
  subnet virtual_range;
  subnet own;
  uint32_t port = 0;
  bool encrypts = false;
  bool has_tunnel = false;
  machine_facts machine = {};
  /// With `encrypts`: see Update.tunnels_hosts.
  bool tunnels_hosts = false;
  /// WireGuard carries only handshakes so far; see awaits_encryption.
  bool tries_wireguard = false;

  ipv4 gateway() const {
    return gateway_of(own.first);
  }

  bool has_wireguard() const {
    return encrypts || tries_wireguard;
  }

  /// Of tasks.
  uint32_t mtu() const {
    return machine.path_mtu - vxlan_overhead
           - (encrypts ? wireguard_overhead : 0);
  }

  /// Within WireGuard, vxlan ends at the first address of each subnet.
  ipv4 tunnel_end() const {
    return encrypts ? own.first : machine.address;
  }

  ipv4 tunnel_end(const peer_node& other) const {
    return encrypts ? other.tasks.first : other.address;
  }

  /// The agents of `agorad local` share a machine, so each has its own table.
  std::string table() const {
    return fmt::format("agora_{:08x}", own.first);
  }

  std::string wireguard_device() const {
    return fmt::format("agora-wg{:06x}", own.first & 0xffffff);
  }

  friend bool operator==(const node_layout&, const node_layout&) = default;
};

} // namespace agora::network
