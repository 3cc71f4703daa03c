// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/planning/cluster_access.hpp"

#include "agora/planning/requests.pb.h"
#include "agora/service/rebalance.pb.h"

// Plans a rebalance, and hands it to the service scheduler, which carries it
// out. Each `id` is absolute, and names an app, a pod or a group. All fail with
// errc::not_found for the id.

namespace agora::planning {

/// Has a plan for each replicated app; one that is skipped has only a failure.
/// An app that is being rebalanced keeps the plan that it has.
result<service::MovePlans> plan_rebalance(const cluster_access& cluster,
                                          const std::string& id);

/// Has the scheduler store `plans`, which then become as it has them.
status start_rebalance(const scheduler_link& scheduler, const std::string& id,
                       service::MovePlans& plans);

/// The latest plan of each app that has one.
result<service::MovePlans> read_rebalance(const scheduler_link& scheduler,
                                          const std::string& id);

/// The same, after no further move may start.
result<service::MovePlans> cancel_rebalance(const scheduler_link& scheduler,
                                            const std::string& id);

/// Brings the open ones of `plans` up to date with what a scheduler has stored.
void update_plans(service::MovePlans& plans, const service::MovePlans& stored);

Rebalance describe_rebalance(const service::MovePlans& plans,
                             const std::string& id);

} // namespace agora::planning
