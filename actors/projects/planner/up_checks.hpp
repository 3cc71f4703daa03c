// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/planner/deployed_project.hpp"

namespace agora::compose {

/// Adds why services would not start to the plan's errors, or with --force to
/// its warnings. The plan's secrets and volumes need not exist yet. It
/// leaves out the apps that it adds to `project.apps_needing_volumes`.
status add_launch_obstacles(deployed_project& project,
                            const site_objects& wanted, site_plan& plan);

/// The scheduler only warns of a port that is taken, but one of its two apps
/// would get no requests.
/// @param wanted With the deletions, which free their ports.
void add_port_conflicts(const deployed_project& project,
                        const site_objects& wanted,
                        std::vector<std::string>& errors);

} // namespace agora::compose
