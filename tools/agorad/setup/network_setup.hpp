// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agorad/local_cluster.hpp"
#include "tools/agorad/setup/cluster_access.hpp"
#include "tools/agorad/setup/setup_request.hpp"

// What `init`, `leave` and `local` do about the cluster network.

namespace agora::setup {

/// Refuses wrong flags of `init`, and a range that overlaps a route.
status check_network_flags(const setup_request& request);

/// Enables the network, unless an earlier `init` has finished.
status configure_network(const cluster_access& admin,
                         const setup_request& request);

/// A restored site keeps its network, except for the flags and the old DNS
/// servers. The range can change only while no task runs.
status move_network(const cluster_access& admin, const setup_settings& flags,
                    const machine& own);

/// Removes the tunnel and the rules that a stopped agent has kept. Failures
/// are warnings.
void remove_network();

/// As root, enables the network of a local cluster once its masters answer. A
/// child does that, so it cannot delay or fail the cluster's start or end.
/// @pre This process has one thread.
void enable_local_network(const local_settings& settings,
                          const std::filesystem::path& work_dir,
                          const std::vector<node_address>& masters);

} // namespace agora::setup
