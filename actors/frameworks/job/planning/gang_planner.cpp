// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/planning/gang_planner.hpp"

#include <algorithm>
#include <array>

namespace agora::jobs {

namespace {

attempt_outcome stored_outcome(const Attempt& member) {
  return static_cast<attempt_outcome>(member.outcome());
}

/// A task usually fails when a peer vanishes, and often before the master knows
/// why. So the cluster's faults come first, and use up no retry.
auto blame_order(const std::pair<const uint32_t, Attempt>& member) {
  using enum attempt_outcome;
  static constexpr std::array order{alive,     forgotten,     unreachable,
                                    preempted, lost,          timed_out,
                                    failed,    never_started, gang_broken};
  return std::pair{std::ranges::find(order, stored_outcome(member.second)),
                   member.second.ended_at()};
}

} // namespace

attempt_outcome member_outcome(attempt_outcome alone,
                               const v1::TaskStatus& update) {
  if (alone == attempt_outcome::unlogged)
    return attempt_outcome::never_started;
  auto reason = update.reason();
  auto is_collateral
    = update.state() == v1::TASK_KILLED
      && (reason == v1::TaskStatus::REASON_GANG_BROKEN
          || reason == v1::TaskStatus::REASON_RECONCILIATION
          || reason == v1::TaskStatus::REASON_TASK_KILLED_DURING_LAUNCH);
  return is_collateral ? attempt_outcome::gang_broken : alone;
}

std::optional<gang_verdict>
judge_gang(const std::map<uint32_t, Attempt>& members) {
  if (std::ranges::all_of(members, [](const auto& member) {
        return member.second.has_retry_at();
      }))
    return std::nullopt;
  auto culprit = std::ranges::min_element(members, {}, blame_order);
  auto outcome = stored_outcome(culprit->second);
  if (outcome == attempt_outcome::alive)
    return std::nullopt;
  // A gang has never started only if none of its tasks has.
  if (outcome == attempt_outcome::never_started
      && std::ranges::any_of(members, [&](const auto& member) {
           return stored_outcome(member.second) != outcome;
         }))
    outcome = attempt_outcome::lost;
  return gang_verdict{outcome, culprit->first};
}

} // namespace agora::jobs
