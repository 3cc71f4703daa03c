// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/allocator/demands/agent_ranking.hpp"

#include "actors/allocator/demands/hold_limits.hpp"

namespace agora::demands {

namespace {

constexpr int64_t whole_agent = 1'000;

/// The smaller of the shares of an agent's cpus and mem that `left` is.
int64_t vital_share(const quantities& left, const quantities& total) {
  auto share = whole_agent;
  for (const std::string_view name : {"cpus", "mem"})
    if (auto all = total.milli(name); all > 0)
      share = std::min(share, left.milli(name) * whole_agent / all);
  return share;
}

/// Free gpus, in thousandths, that lack their share of the cpus or mem.
int64_t stranded_gpus(const quantities& left, const quantities& total) {
  auto served = total.milli("gpus") * vital_share(left, total) / whole_agent;
  return std::max<int64_t>(left.milli("gpus") - served, 0);
}

} // namespace

agent_ranking::agent_ranking(const demand_state& state, const demand& what,
                             reach farthest,
                             std::vector<const earmark*> barriers)
  : state_(state),
    what_(what),
    farthest_(farthest),
    barriers_(std::move(barriers)),
    spread_(what) {
}

void agent_ranking::note_placed(const agent_room& room, uint32_t tasks) {
  spread_.add(*room.agent, tasks);
  note_replicas(*room.agent, tasks);
}

void agent_ranking::note_replicas(const allocator_agent& agent,
                                  uint32_t tasks) {
  if (what_.spec.packed)
    return;
  placed_[agent.number] += tasks;
  if (agent.traits && agent.traits->zone)
    by_zone_[*agent.traits->zone] += tasks;
}

agent_ranking::crowding
agent_ranking::crowding_at(const agent_room& room) const {
  auto count_in = [](const auto& counts, const auto& key) {
    auto found = counts.find(key);
    return found == counts.end() ? 0 : found->second;
  };
  auto [first, others] = spread_.in_groups(*room.agent);
  const auto& traits = room.agent->traits;
  auto has_zone = !by_zone_.empty() && traits && traits->zone;
  return {first, others, count_in(placed_, room.number),
          has_zone ? count_in(by_zone_, *traits->zone) : 0};
}

resources agent_ranking::kept_of(const agent_room& room) const {
  auto kept = room.holds.empty() ? resources{} : room.agent->held;
  for (const auto* barrier : barriers_)
    if (auto claim = barrier->claims.find(room.number);
        claim != barrier->claims.end())
      kept += claim->second;
  return kept;
}

std::pair<int64_t, int64_t>
agent_ranking::placement_of(const agent_room& room,
                            const quantities& needed) const {
  const auto& total = room.sums.total;
  auto left = room.sums.soon.minus_saturated(needed);
  if (!what_.spec.packed)
    return {0, -vital_share(left, total)};
  if (total.milli("gpus") == 0)
    return {INT64_MIN, vital_share(left, total)};
  auto before = left;
  before += what_.size;
  return {stranded_gpus(left, total) - stranded_gpus(before, total),
          left.milli("gpus") + vital_share(left, total)};
}

std::optional<agent_ranking::cost>
agent_ranking::estimate(const agent_room& room) const {
  const auto& sums = room.sums;
  const auto& most = farthest_ == reach::free   ? sums.free
                     : farthest_ == reach::soon ? sums.soon
                                                : sums.obtainable;
  if (!most.contains(what_.size))
    return std::nullopt;
  auto needed = what_.size;
  if (!room.holds.empty() || !barriers_.empty()) {
    // An earmark may exceed what is there, which matters only for the
    // resources that the demand wants.
    const quantities kept{kept_of(room)};
    what_.size.for_each([&](std::string_view name, int64_t) {
      needed.add(name, kept.milli(name));
    });
    if (!most.contains(needed))
      return std::nullopt;
  }
  cost price{.peers = crowding_at(room), .agent = room.number};
  auto lacking = needed.minus_saturated(sums.soon);
  if (lacking.empty()) {
    price.needs = sums.free.contains(needed) ? reach::free : reach::soon;
    price.placement = placement_of(room, needed);
    return price;
  }
  if (what_.spec.preemptible && sums.lowest_priority >= what_.spec.priority)
    return std::nullopt;
  price.needs = reach::victims;
  price.highest_priority = sums.lowest_priority;
  price.age = -sums.youngest;
  lacking.for_each([&](std::string_view name, int64_t amount) {
    auto fewest = (amount - 1) / sums.largest_victim.milli(name) + 1;
    price.victims = std::max(price.victims, static_cast<size_t>(fewest));
  });
  return price;
}

std::optional<agent_ranking::option>
agent_ranking::evaluate(agent_room& room) const {
  const auto& agent = *room.agent;
  auto estimated = estimate(room);
  if (!estimated || !agent.account.active()
      || what_.avoided.contains(room.number) || !spread_.admits(agent)
      || !is_allowed(what_, agent))
    return std::nullopt;
  option found{*estimated, &room};
  auto kept = kept_of(room);
  auto fits_in = [&](const resources& pool, reach needs) {
    auto claim = needs <= farthest_
                   ? claim_from(what_, pool.minus_saturated(kept))
                   : std::nullopt;
    found.price.needs = needs;
    found.claim = claim.value_or(resources{});
    return claim.has_value();
  };
  if (fits_in(agent.account.free(), reach::free))
    return found;
  if (what_.spec.preemptible)
    add_if_disjoint(kept, room.on_loan);
  if (fits_in(room.soon, reach::soon))
    return found;
  if (farthest_ != reach::victims || what_.spared.contains(room.number))
    return std::nullopt;
  found.victims = choose_victims(state_, what_, room, kept);
  auto pool = room.soon;
  found.price.victims = 0;
  found.price.age = INT64_MIN;
  for (const auto* task : found.victims) {
    add_if_disjoint(pool, task->info.amount);
    found.price.highest_priority = task->info.priority;
    found.price.victims += casualties_of(state_, *task);
    found.price.age = std::max(found.price.age, -task->info.started);
  }
  if (!fits_in(pool, reach::victims))
    return std::nullopt;
  return found;
}

bool agent_ranking::may_fit(const agent_room& room) const {
  return estimate(room).has_value();
}

void agent_ranking::push(const cost& price, agent_room* room) {
  queue_.emplace(price, room);
  with_free_room_ += price.needs == reach::free ? 1 : 0;
}

bool agent_ranking::add(agent_room& room) {
  auto price = estimate(room);
  if (price)
    push(*price, &room);
  return price.has_value();
}

std::optional<agent_ranking::option> agent_ranking::take_best(size_t& visits) {
  std::optional<option> best;
  std::vector<entry> others;
  while (!queue_.empty()) {
    auto [bound, room] = queue_.top();
    if (best
        && (best->price <= bound
            || (bound.needs == best->price.needs
                && others.size() >= hold_limits::victim_sets_compared)))
      break;
    queue_.pop();
    with_free_room_ -= bound.needs == reach::free ? 1 : 0;
    // A task on another agent has joined its group or zone.
    if (auto peers = crowding_at(*room); peers != bound.peers) {
      bound.peers = peers;
      push(bound, room);
      ++visits;
      continue;
    }
    auto found = evaluate(*room);
    if (found && (!best || found->price < best->price))
      std::swap(found, best);
    if (found)
      others.emplace_back(found->price, found->room);
  }
  for (const auto& [price, room] : others)
    push(price, room);
  return best;
}

} // namespace agora::demands
