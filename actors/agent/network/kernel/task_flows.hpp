// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/network/kernel/tracked_flows.hpp"
#include "actors/agent/network/rule_planner.hpp"

#include <filesystem>

// The network actor's jobs on the connections of tasks. These calls block.

namespace agora::network {

/// The files of the tasks' network namespaces, by address.
using task_spaces = std::map<ipv4, std::filesystem::path>;

/// The flows that must find another server if theirs is no longer routed.
std::vector<tracked_flow> list_movable_flows(const node_layout& layout);

/// Aborts the connections to servers that no longer claim their address.
void leave_former_primaries(const std::map<ipv4, std::set<ipv4>>& claimants,
                            const task_spaces& spaces);

/// Completes `outcome`, which has the resolved address if there is one.
ProbeResult run_probe(const Probe& probe, ProbeResult outcome,
                      const std::filesystem::path& space, ipv4 gateway);

} // namespace agora::network
