// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/planning/drill/recovery_planner.hpp"

#include "agora/session/sharing.pb.h"

namespace agora::drill {

/// The cluster as it is.
inline scenario present(const cluster_copy& cluster) {
  return {std::vector<bool>(cluster.agents.size()), cluster.roles};
}

/// Loses the agents with this value of a constraint's field.
/// @returns errc::not_found, with the fields or values that there are.
status lose_agents(const cluster_copy& cluster, const std::string& field,
                   const std::string& value, scenario& what);

status change_quota(const cluster_copy& cluster,
                    const session::SetQuota& change, scenario& what);

/// Plans the recovery in several orders, and compares their results.
Report run_drill(const cluster_copy& cluster, const scenario& what);

} // namespace agora::drill
