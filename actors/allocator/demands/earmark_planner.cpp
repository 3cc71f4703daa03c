// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/allocator/demands/earmark_planner.hpp"

#include "actors/allocator/demands/agent_fit.hpp"
#include "actors/allocator/demands/hold_limits.hpp"

#include <queue>

namespace agora::demands {

namespace {

using claim_map = std::map<agent_number, resources>;

std::string top_role_of(const demand& what) {
  return what.spec.role.substr(0, what.spec.role.find('/'));
}

/// A service must heal while a gang waits. The limit keeps a stream of such
/// tasks from starving the gang.
bool passes_as_service(const demand& what, const earmark& mark) {
  return !what.spec.packed && !what.spec.all_or_none && !what.spec.preemptible
         && mark.passes < hold_limits::earmark_passes;
}

bool may_pass(context& at, const demand& what, const earmark& mark) {
  const auto& own = what.spec;
  const auto& other = mark.owner->spec;
  // One of the two can preempt the other.
  if (own.preemptible != other.preemptible
      || (own.preemptible && mark.owner->may_preempt(own.role, own.priority)))
    return true;
  if (own.role == other.role && own.priority != other.priority)
    return own.priority > other.priority;
  return passes_as_service(what, mark)
         || (own.role != other.role && !own.preemptible
             && at.state.quota.is_guaranteed(own.role, what.step_size));
}

void set_claims(context& at, earmark& mark, claim_map claims) {
  at.count_for_offers(mark, -1);
  for (const auto& [number, claim] : mark.claims) {
    auto& room = at.state.rooms.at(number);
    room.agent->earmarked -= claim;
    if (auto kept = claims.find(number);
        kept == claims.end() || !kept->second.contains(claim))
      at.reopen(room);
  }
  mark.claims = std::move(claims);
  mark.total = {};
  mark.collected = {};
  for (const auto& [number, claim] : mark.claims) {
    auto& room = at.state.rooms.at(number);
    room.agent->earmarked += claim;
    mark.total += claim;
    mark.collected += quantities{claim.intersected(room.soon)};
  }
  at.count_for_offers(mark, 1);
}

/// Chooses the agents of one earmark.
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

/// Ends the earmark if its tasks do not fit.
void place_earmark(context& at, earmark& mark) {
  const auto& spec = mark.owner->spec;
  // A role must not keep room from others that its limit forbids it to use.
  auto wanted = mark.owner->step_size.to_resources();
  if (auto lack = at.state.quota.shortage_of(spec.role, spec.preemptible,
                                             wanted, horizon::soon);
      !lack.limited_role.empty() && (spec.preemptible || !lack.victims_help)) {
    set_claims(at, mark, {});
    mark.total = std::move(wanted);
    return at.count_for_offers(mark, 1);
  }
  earmark_placement placement{at.state, mark};
  if (mark.claims.empty()) {
    for (const auto& [number, room] : at.state.rooms)
      placement.consider(room);
  } else {
    for (const auto& [number, claim] : mark.claims)
      placement.consider(at.state.rooms.at(number));
    for (auto number : at.state.changed)
      if (!mark.claims.contains(number))
        placement.consider(at.state.rooms.at(number));
  }
  set_claims(at, mark, placement.place());
  if (!mark.claims.empty())
    return;
  mark.owner->no_earmark_until = at.now + hold_limits::starving_after;
  end_earmark(at, *mark.owner);
}

std::chrono::seconds earmark_length(const demand& what) {
  return hold_limits::doubled(hold_limits::earmark_shortest,
                              what.earmark_timeouts,
                              hold_limits::earmark_longest);
}

/// Of the clients that want more, the one with the lowest share. A demand that
/// waits behind it is not starving, or earmarks would override weights.
client_number neediest_client(context& at, const std::vector<demand*>& all,
                              bool preemptible) {
  auto& sorter = at.cluster.sorter;
  auto first = sorter.first([&](client_number number) {
    const auto& client = at.cluster.clients.at(number);
    return !client.states_demands && !client.agents.empty();
  });
  for (const auto* one : all)
    if (one->blocked_by != obstacle::limit
        && one->spec.preemptible == preemptible
        && (!first
            || (*first != one->client && sorter.precedes(one->client, *first))))
      first = one->client;
  return first.value_or(0);
}

} // namespace

bool has_earmark(const demand_state& state, const demand& what) {
  return std::ranges::count(state.earmarks, &what, &earmark::owner) > 0;
}

std::vector<const earmark*> barriers_of(context& at, const demand& what) {
  std::vector<const earmark*> barriers;
  for (const auto& mark : at.state.earmarks) {
    // An older earmark never waits for a younger one.
    if (mark.owner == &what)
      break;
    if (!may_pass(at, what, mark))
      barriers.push_back(&mark);
  }
  return barriers;
}

void note_served(context& at, demand& what) {
  for (auto& mark : at.state.earmarks)
    if (passes_as_service(what, mark)
        && mark.claims.contains(what.holds.back().room->number))
      ++mark.passes;
  end_earmark(at, what);
}

void end_earmark(context& at, const demand& what) {
  auto mark = std::ranges::find(at.state.earmarks, &what, &earmark::owner);
  if (mark == at.state.earmarks.end())
    return;
  set_claims(at, *mark, {});
  at.is_before(at.now + hold_limits::search_spacing);
  at.state.ended_earmarks.splice(at.state.ended_earmarks.end(),
                                 at.state.earmarks, mark);
}

void update_earmarks(context& at) {
  auto& state = at.state;
  state.ended_earmarks.clear();
  state.earmark_pauses.take_due(at.now);
  for (auto next = state.earmarks.begin(); next != state.earmarks.end();) {
    auto& mark = *next++;
    auto& owner = *mark.owner;
    if (at.is_before(mark.deadline)) {
      if (!state.changed.empty())
        place_earmark(at, mark);
      continue;
    }
    // The role's pause lets all others run. The demand's longer one gives the
    // role's next demand a turn.
    auto length = earmark_length(owner);
    state.earmark_pauses.set(top_role_of(owner), at.now + length);
    owner.no_earmark_until = at.now + length + hold_limits::starving_after;
    ++owner.earmark_timeouts;
    end_earmark(at, owner);
  }
}

void grant_earmarks(context& at) {
  auto& state = at.state;
  std::vector<demand*> waiting;
  for (auto& [key, one] : state.demands)
    if (one.held() == 0 && !one.never_fits())
      waiting.push_back(&one);
  std::map<std::string, demand*> first;
  for (const auto& mark : state.earmarks)
    first[top_role_of(*mark.owner)] = nullptr;
  std::map<bool, client_number> neediest;
  for (auto* one : waiting) {
    auto role = top_role_of(*one);
    auto best = first.find(role);
    if ((best != first.end()
         && (best->second == nullptr || !at.precedes(*one, *best->second)))
        || state.earmark_pauses.contains(role) || one->layout != state.layout
        || at.is_before(
          std::max(one->no_earmark_until,
                   one->waits_since + hold_limits::starving_after)))
      continue;
    auto [rival, is_new] = neediest.try_emplace(one->spec.preemptible);
    if (is_new)
      rival->second = neediest_client(at, waiting, one->spec.preemptible);
    if (rival->second == 0
        || !at.cluster.sorter.precedes(rival->second, one->client)
        || !at.is_before(one->waits_since
                         + hold_limits::starving_above_share_after))
      first[role] = one;
  }
  for (const auto& [role, one] : first) {
    if (one == nullptr || state.earmarks.size() == hold_limits::earmarks)
      continue;
    state.earmarks.push_back({one, at.now + earmark_length(*one)});
    place_earmark(at, state.earmarks.back());
    // It may now rescind offers, or the next demand may get the earmark.
    at.is_before(at.now + hold_limits::search_spacing);
  }
  if (auto next = state.earmark_pauses.next())
    at.is_before(*next);
}

} // namespace agora::demands
