// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/allocator/demands/earmark_placement.hpp"

#include "actors/allocator/demands/agent_fit.hpp"

#include <queue>

namespace agora::demands {

namespace {

class earmark_placement {
public:
  earmark_placement(const demand_state& state, const earmark& mark)
    : state_(state), mark_(mark), what_(*mark.owner), spread_(what_) {
  }

  void consider(const agent_room& room) {
    if (!room.sums.total.contains(what_.size)
        || what_.avoided.contains(room.number)
        || !is_allowed(what_, *room.agent))
      return;
    auto near = room.soon;
    for (const auto* task : room.running)
      if (what_.may_preempt(task->info.role, task->info.priority))
        add_if_disjoint(near, task->info.amount);
    // It does not wait for ports: a service may keep one for ever.
    auto pool = near.minus_saturated(near.scalars());
    pool += room.agent->account.total().scalars();
    near = near.minus_saturated(room.agent->held);
    for (auto older = state_.earmarks.begin(); &*older != &mark_; ++older) {
      if (auto claim = older->claims.find(room.number);
          claim != older->claims.end()) {
        pool = pool.minus_saturated(claim->second);
        near = near.minus_saturated(claim->second);
      }
    }
    candidates_.push_back({&room, std::move(pool), std::move(near)});
    rank(candidates_.size() - 1);
  }

  /// Empty unless all tasks fit.
  claim_map place() {
    claim_map claims;
    auto left = what_.step();
    while (left > 0 && !queue_.empty()) {
      auto index = std::get<size_t>(queue_.top());
      queue_.pop();
      auto& best = candidates_[index];
      if (!spread_.admits(*best.room->agent))
        continue;
      spread_.add(*best.room->agent);
      claims[best.room->number] += best.claim.scalars();
      best.pool -= best.claim;
      best.near = best.near.minus_saturated(best.claim);
      rank(index);
      --left;
    }
    return left == 0 ? claims : claim_map{};
  }

private:
  struct candidate {
    const agent_room* room;
    resources pool;
    /// The part of the pool that the demand need not wait for.
    resources near;
    resources claim = {};
  };

  /// The missing share of a task; whether the agent is new; the candidate.
  using entry = std::tuple<resource_share, bool, size_t>;

  void rank(size_t index) {
    auto& one = candidates_[index];
    auto claim = claim_from(what_, one.pool);
    if (!claim)
      return;
    one.claim = std::move(*claim);
    const quantities missing{one.claim.minus_saturated(one.near)};
    queue_.emplace(missing.dominant_share_of(what_.size),
                   !mark_.claims.contains(one.room->number), index);
  }

  const demand_state& state_;
  const earmark& mark_;
  const demand& what_;
  spread_tally spread_;
  std::vector<candidate> candidates_;
  std::priority_queue<entry, std::vector<entry>, std::greater<>> queue_;
};

} // namespace

claim_map choose_claims(const demand_state& state, const earmark& mark) {
  earmark_placement placement{state, mark};
  if (mark.claims.empty()) {
    for (const auto& [number, room] : state.rooms)
      placement.consider(room);
  } else {
    for (const auto& [number, claim] : mark.claims)
      placement.consider(state.rooms.at(number));
    for (auto number : state.changed)
      if (!mark.claims.contains(number))
        placement.consider(state.rooms.at(number));
  }
  return placement.place();
}

} // namespace agora::demands
