// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/deployment/rollout_planner.hpp"

namespace agora::service {

/// Plans for a daemon app: one instance on each matching agent. Instances on
/// agents that are away or in maintenance are left alone and do not count, so
/// they are upgraded when their agent is back, without a deployment.
rollout_plan plan_daemon(const service_goal& goal,
                         const service_entry& service);

/// The instances of a daemon app on draining agents.
struct draining_daemons {
  /// No other instance of the framework is left on their agent.
  std::vector<std::string> due;
  bool others_wait = false;
};

draining_daemons find_draining_daemons(const service_table& table,
                                       const service_entry& service);

} // namespace agora::service
