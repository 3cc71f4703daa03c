// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/planning/drill/cluster_copy.hpp"

namespace agora::drill {

/// How the cluster differs in a drill.
struct scenario {
  /// By agent.
  std::vector<bool> is_lost;
  role_configs roles;
};

/// What becomes of one app. Instances are given by their agents' indexes.
struct recovery {
  std::vector<size_t> kept;
  std::vector<size_t> added;
  /// The lost ones that nothing replaces.
  std::vector<size_t> awaited;
  /// Why it lacks instances.
  std::string reason;

  size_t count() const {
    return kept.size() + added.size();
  }
};

struct recovery_plan {
  /// In the order of the copy's apps.
  std::vector<recovery> apps;
  /// Preempted tasks that belong to no app.
  size_t other_victims = 0;
  /// An instance has found no free room.
  bool is_tight = false;
};

/// Places all missing instances, with the schedulers' placement planner and the
/// allocator's quota.
/// @param order Seeds the order in which offers come and apps take them. In
///        order 0, all agents are offered at once, and apps take turns.
recovery_plan plan_recovery(const cluster_copy& cluster, const scenario& what,
                            uint32_t order);

} // namespace agora::drill
