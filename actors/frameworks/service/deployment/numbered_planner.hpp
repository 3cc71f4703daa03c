// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/deployment/rollout_planner.hpp"

namespace agora::service {

/// Plans for a numbered app. It launches only for numbers that no instance
/// holds, and replaces one instance at a time: an unavailable one first, then
/// the highest number. Those that never became available go at once.
rollout_plan plan_numbered(const service_goal& goal,
                           const instance_map& instances, timestamp now);

} // namespace agora::service
