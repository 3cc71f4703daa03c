// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/allocator/demands/demand_context.hpp"

#include <array>

// Whether one task of a demand fits on one agent, and at whose cost.

namespace agora::demands {

/// Whether the constraints of the demand and of its framework allow the agent.
bool is_allowed(const demand& what, const allocator_agent& agent);

/// The part of `pool` whose reservations the demand takes.
resources usable_by(const demand& what, const resources& pool);

/// One task's resources out of `pool`, reserved ones first.
std::optional<resources> claim_from(const demand& what, const resources& pool);

/// How many times `size` fits into `pool`.
uint32_t times_within(const quantities& size, const quantities& pool);

/// The tasks that end with `task`, itself included.
size_t casualties_of(const demand_state& state, const preemptible_task& task);

/// Running tasks whose end makes room for one task, none of them needlessly.
/// Empty if there are none. `kept` is what others have claimed of the agent.
std::vector<preemptible_task*> choose_victims(const demand_state& state,
                                              const demand& what,
                                              const agent_room& room,
                                              const resources& kept);

/// Counts a demand's tasks against its spread limits.
class spread_tally {
public:
  explicit spread_tally(const demand& what) : limits_(what.spec.spread_limits) {
  }

  bool admits(const allocator_agent& agent) const;
  void add(const allocator_agent& agent, uint32_t tasks = 1);

  /// The tasks in the agent's group of the first limit that balances, and in
  /// those of the others.
  std::array<uint64_t, 2> in_groups(const allocator_agent& agent) const;

private:
  uint64_t count_at(const spread_limit& limit,
                    const allocator_agent& agent) const;

  const std::vector<spread_limit>& limits_;
  std::map<std::pair<const spread_limit*, std::string>, uint64_t> added_;
};

/// Whether an agent may have a static reservation that the demand can use.
bool may_use_reservations(const demand_state& state, const demand& what);

/// What would bar the demand in an idle cluster; obstacle::room if nothing.
/// Adds the agents that it has looked at to `visits`.
obstacle obstacle_when_idle(context& at, const demand& what, size_t& visits);

} // namespace agora::demands
