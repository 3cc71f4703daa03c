// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/network/network_view.hpp"
#include "actors/agent/network/node_layout.hpp"

namespace agora::network {

/// The peers that an agent pings.
struct ping_targets {
  /// Their silence would change where this agent sends new connections.
  std::vector<peer_node> used;
  /// A few others, so that the doctor finds a blocked port before a task does.
  std::vector<peer_node> sampled;
};

/// Chooses them. If each agent pinged all others, the pings and the kernel's
/// neighbour entries would grow with the square of the cluster.
///
/// A peer is used if it has a ready instance of a service that this agent's
/// tasks may reach, unless it has all of them: those get the connections even
/// if it is silent, so it is only sampled.
class ping_planner {
public:
  /// The peers whose subnets follow the agent's own are always pinged. So each
  /// agent is also pinged by this many others.
  static constexpr size_t sample_size = 8;

  /// Peers that have all instances of a service fill the sample up to this.
  static constexpr size_t sampled_limit = 64;

  /// @param changed The services that have changed in `view`.
  /// @returns false if the same peers are pinged as before.
  bool follow(const network_view& view, const std::set<identity>& changed);

  /// @param own The first address of the agent's subnet.
  ping_targets plan(const std::vector<peer_node>& peers, ipv4 own) const;

private:
  /// The subnets that each service uses, and how many services use each.
  std::map<identity, std::set<ipv4>> subnets_;
  std::map<ipv4, size_t> users_;
  /// The same for the services that are ready on one machine.
  std::map<ipv4, size_t> sole_users_;
};

} // namespace agora::network
