// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/rebalance/plan_driver.hpp"

#include <algorithm>

namespace agora::service {

namespace {

/// How long a move waits for its service to be steady.
constexpr timestamp move_obstacle_timeout = 120'000;
/// A new scheduler knows no move, so each failover takes another start.
constexpr uint32_t move_starts_limit = 3;

} // namespace

const MovePlan::Move*
plan_driver::advance(MovePlan& plan, const move_facts& seen, timestamp now) {
  const auto& move = plan.moves(static_cast<int>(plan.done()));
  auto is_known = plan.starts() > 0 && seen.last_instance == move.instance();
  if (!is_known && !seen.obstacle.empty()) {
    waits_until_ = waits_until_.value_or(now + move_obstacle_timeout);
    if (now >= *waits_until_)
      plan.set_failure(seen.obstacle);
    return nullptr;
  }
  waits_until_.reset();
  auto on_target = static_cast<uint32_t>(std::ranges::count(
    seen.agents, move.to_agent(), &decltype(seen.agents)::value_type::second));
  if (is_known && !seen.last_has_ended)
    return nullptr;
  if (is_known && !seen.last_failure.empty()) {
    plan.set_failure(seen.last_failure);
  } else if (plan.starts() > 0 && !seen.agents.contains(move.instance())) {
    if (is_known || on_target > plan.on_target_before())
      plan.set_done(plan.done() + 1);
    else
      plan.set_failure("a new scheduler has placed the instance elsewhere");
    plan.clear_starts();
  } else if (plan.is_cancelled()) {
    plan.clear_starts();
  } else if (plan.starts() == move_starts_limit) {
    plan.set_failure("its scheduler keeps changing");
  } else {
    if (plan.starts() == 0)
      plan.set_on_target_before(on_target);
    plan.set_starts(plan.starts() + 1);
    return &move;
  }
  if (plan.is_cancelled() && is_open(plan))
    plan.set_failure("it was cancelled");
  return nullptr;
}

} // namespace agora::service
