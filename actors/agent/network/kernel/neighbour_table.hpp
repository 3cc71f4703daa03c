// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/network/node_layout.hpp"

#include "agora/doctor/reports.pb.h"

#include <optional>

// The kernel needs an ARP entry for each machine of the same segment that it
// talks to, and two for each task. It drops packets once its table is full.

namespace agora::network {

struct neighbour_table {
  /// The sysctl gc_thresh3; 0 if it is not known, as in a container.
  uint64_t limit = 0;
  /// The addresses that the machine reaches without a router.
  subnet segment = {};
};

/// @param address The machine's own.
neighbour_table read_neighbour_table(ipv4 address);

/// Nothing while the table has a tenth to spare with all of these in it.
std::optional<doctor::Firewall::Problem>
find_neighbour_problem(const neighbour_table& table,
                       const std::vector<peer_node>& peers, size_t tasks);

} // namespace agora::network
