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

  ipv4 gateway() const {
    return gateway_of(own.first);
  }

  /// Of tasks. vxlan takes 50 bytes, and WireGuard 60.
  uint32_t mtu() const {
    return machine.path_mtu - (encrypts ? 110 : 50);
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
