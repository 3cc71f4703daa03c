// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/planning/attempt_planner.hpp"

#include <map>

namespace agora::jobs {

/// Corrects what outcome_of() has said, for a task of a gang.
attempt_outcome member_outcome(attempt_outcome alone,
                               const v1::TaskStatus& update);

/// How a gang has ended, and the rank that explains it.
struct gang_verdict {
  attempt_outcome outcome = attempt_outcome::alive;
  uint32_t rank = 0;
};

/// Nothing while a task lives, or once the next attempt is planned.
std::optional<gang_verdict>
judge_gang(const std::map<uint32_t, Attempt>& members);

} // namespace agora::jobs
