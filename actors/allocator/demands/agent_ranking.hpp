// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/allocator/demands/agent_fit.hpp"

#include <queue>

namespace agora::demands {

/// The agents that have room for a demand, the best first. It ranks them by
/// their summaries, and works out the victims of the first few only. It lives
/// for one plan, during which others may take room.
class agent_ranking {
public:
  /// The demand's tasks in an agent's groups, on it, and in its zone. The kit
  /// chooses among ordinary offers in the same order.
  using crowding = std::array<uint64_t, 4>;

  /// A lower one is better.
  struct cost {
    reach needs = reach::free;
    crowding peers = {};
    int32_t highest_priority = 0;
    size_t victims = 0;
    /// For packing or spreading.
    std::pair<int64_t, int64_t> placement = {};
    /// The start of the oldest victim, negated.
    int64_t age = 0;
    agent_number agent = 0;

    auto operator<=>(const cost&) const = default;
  };

  struct option {
    cost price;
    agent_room* room = nullptr;
    resources claim = {};
    std::vector<preemptible_task*> victims = {};
  };

  /// @param barriers The earmarks that the demand may not pass.
  agent_ranking(const demand_state& state, const demand& what, reach farthest,
                std::vector<const earmark*> barriers);

  /// Whether the room's summary leaves a chance for one task.
  bool may_fit(const agent_room& room) const;

  /// Makes the agent a candidate if may_fit, and returns whether it did.
  bool add(agent_room& room);

  /// Candidates that seemed to have free room when they were last ranked.
  size_t with_free_room() const {
    return with_free_room_;
  }

  /// Removes the best candidate. Adds those that it ranks anew to `visits`.
  std::optional<option> take_best(size_t& visits);

  /// Counts tasks of the demand, for spreading.
  void note_placed(const agent_room& room, uint32_t tasks);

  /// Likewise, for tasks that the spread limits count already.
  void note_replicas(const allocator_agent& agent, uint32_t tasks);

private:
  using entry = std::pair<cost, agent_room*>;

  crowding crowding_at(const agent_room& room) const;
  resources kept_of(const agent_room& room) const;
  std::pair<int64_t, int64_t> placement_of(const agent_room& room,
                                           const quantities& needed) const;
  /// No more than the true cost.
  std::optional<cost> estimate(const agent_room& room) const;
  std::optional<option> evaluate(agent_room& room) const;
  void push(const cost& price, agent_room* room);

  const demand_state& state_;
  const demand& what_;
  reach farthest_;
  std::vector<const earmark*> barriers_;
  spread_tally spread_;
  std::map<agent_number, uint64_t> placed_;
  std::map<std::string, uint64_t> by_zone_;
  std::priority_queue<entry, std::vector<entry>, std::greater<>> queue_;
  size_t with_free_room_ = 0;
};

} // namespace agora::demands
