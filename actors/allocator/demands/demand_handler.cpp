// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/allocator/demands/demand_handler.hpp"

#include "actors/allocator/demands/agent_fit.hpp"
#include "actors/allocator/demands/answer_handler.hpp"
#include "actors/allocator/demands/earmark_planner.hpp"
#include "actors/allocator/demands/hold_limits.hpp"

namespace agora::demands {

namespace {

template <class Change, class... Kinds>
concept one_of = (std::same_as<Change, Kinds> || ...);

agent_room* find_room(context& at, const agent_id& id) {
  auto* agent = at.cluster.find(id);
  return agent == nullptr ? nullptr : &at.room_of(*agent);
}

client_number find_client(context& at, const framework_id& id,
                          const std::string& role) {
  const auto* framework = at.cluster.find(id);
  if (framework == nullptr)
    return 0;
  auto found = framework->clients.find(role);
  return found == framework->clients.end() ? 0 : found->second;
}

std::vector<demand*> demands_of(context& at, const framework_id& framework) {
  std::vector<demand*> found;
  auto& all = at.state.demands;
  for (auto one = all.lower_bound({framework, ""});
       one != all.end() && one->first.framework == framework; ++one)
    found.push_back(&one->second);
  return found;
}

// -- demands ------------------------------------------------------------------

void remove_demand(context& at, demand& what) {
  // A withdrawal overtakes the launch before it, which waits for the log.
  auto& past = at.state.frameworks[what.key.framework];
  for (const auto& offer : what.offers)
    if (what.victims.erase(offer.room->number) > 0)
      past.unanswered.insert(offer.room->number);
  if (!what.victims.empty() || what.wasted_rounds > 0)
    note_withdrawal(at, what.key.framework);
  end_earmark(at, what);
  at.release_holds(what);
  while (!what.offers.empty())
    at.forget_offer(what.offers.front());
  at.state.demands.erase(at.state.demands.find(what.key));
}

bool wants_same_room(const demand_spec& lhs, const demand_spec& rhs) {
  auto room = [](const demand_spec& one) {
    return std::tie(one.role, one.shape, one.any_ports, one.preemptible,
                    one.all_or_none, one.accepted_roles);
  };
  return room(lhs) == room(rhs) && (!lhs.all_or_none || lhs.count == rhs.count);
}

/// Frees the holds that the demand's count and constraints no longer allow.
void trim_holds(context& at, demand& what) {
  spread_tally spread{what};
  size_t keep = 0;
  for (const auto& one : what.holds) {
    const auto& agent = *one.room->agent;
    if (keep == what.spec.count || !spread.admits(agent)
        || !is_allowed(what, agent))
      return at.release_holds(what, what.spec.all_or_none ? 0 : keep);
    spread.add(agent);
    ++keep;
  }
}

void handle(context& at, const demand_withdrawn& change) {
  if (auto found = at.state.demands.find(change.demand);
      found != at.state.demands.end())
    remove_demand(at, found->second);
}

void handle(context& at, const demand_set& change) {
  auto& state = at.state;
  const auto& spec = change.spec;
  const demand_key key{change.framework, spec.name};
  auto number = find_client(at, key.framework, spec.role);
  if (number == 0 || !at.cluster.clients.at(number).subscribed
      || !at.cluster.find(key.framework)->connected)
    return handle(at, demand_withdrawn{key});
  auto& client = at.cluster.clients.at(number);
  if (!std::exchange(client.states_demands, true))
    state.clients_changed = true;
  if (spec.count == 0)
    return handle(at, demand_withdrawn{key});
  auto old = state.demands.find(key);
  auto serial
    = old == state.demands.end() ? ++state.last_serial : old->second.serial;
  if (old != state.demands.end() && !wants_same_room(old->second.spec, spec))
    remove_demand(at, old->second);
  auto& what = state.demands[key];
  if (what.client == 0) {
    what.key = key;
    what.client = number;
    what.wants = client.wants;
    what.serial = serial;
    what.waits_since = at.now;
  } else if (spec.count > what.spec.count) {
    what.avoided = {};
  }
  what.describe(spec);
  what.count_stale_until = {};
  what.exhausted = false;
  what.layout = 0;
  trim_holds(at, what);
}

// -- preemptible tasks --------------------------------------------------------

void remove_task(context& at, preemptible_task& task) {
  auto& groups = at.state.groups;
  at.set_stage(task, preemptible_task::stage::stuck);
  if (auto group = groups.find({task.info.framework, task.info.group});
      group != groups.end()) {
    group->second.erase(&task);
    if (group->second.empty())
      groups.erase(group);
  }
  at.cluster.touch(*task.room->agent);
  task.room->tasks.erase(task_key{task.info.framework, task.info.task});
}

void handle(context& at, const preemptible_removed& change) {
  if (auto* room = find_room(at, change.agent))
    if (auto found = room->tasks.find({change.framework, change.task});
        found != room->tasks.end())
      remove_task(at, found->second);
}

void handle(context& at, const preemptible_set& change) {
  using stage = preemptible_task::stage;
  auto* room = find_room(at, change.agent);
  if (room == nullptr)
    return;
  auto [entry, is_new] = room->tasks.try_emplace(
    {change.framework, change.task}, preemptible_task{change, room});
  auto& task = entry->second;
  task.info.amount = change.amount;
  task.info.grace = change.grace;
  if (is_new && !change.group.empty())
    at.state.groups[{change.framework, change.group}].insert(&task);
  // The master has spared a victim. Naming it again at once would spin.
  if (task.state == stage::ending && !change.ending)
    for (auto* one : room->holds)
      one->owner->count_stale_until = at.now + hold_limits::count_delay;
  if (task.state == stage::running || !change.ending)
    at.set_stage(task, change.ending ? stage::ending : stage::running);
  at.cluster.touch(*room->agent);
}

// -- revocable offers ---------------------------------------------------------

void handle(context& at, const loan_ended& change) {
  auto* room = find_room(at, change.agent);
  if (room == nullptr)
    return;
  auto loan
    = room->revocable.find(find_client(at, change.framework, change.role));
  if (loan == room->revocable.end())
    return;
  loan->second = loan->second.minus_saturated(change.amount);
  at.cluster.touch(*room->agent);
}

void handle(context& at, const loans_stopped& change) {
  auto* framework = at.cluster.find(change.framework);
  if (framework == nullptr || !framework->preferences)
    return;
  auto wanted = std::make_shared<offer_preferences>(*framework->preferences);
  wanted->common.takes_revocable = false;
  for (auto& [role, wants] : wanted->by_role)
    wants.takes_revocable = false;
  for (const auto& [role, client] : framework->clients)
    at.cluster.clients.at(client).wants = &wanted->of(role);
  for (auto* one : demands_of(at, change.framework))
    one->wants = &wanted->of(one->spec.role);
  framework->preferences = std::move(wanted);
  at.state.clients_changed = true;
}

void handle(context& at, const lendable_set& change) {
  const auto* room = find_room(at, change.agent);
  if (room != nullptr && change.amount.empty())
    at.state.lendable.erase(room->number);
  else if (room != nullptr)
    at.state.lendable[room->number] = change.amount;
}

// -- before a change ----------------------------------------------------------

template <class Change>
void prepare(context&, const Change&) {
}

template <one_of<agent_offerable, agent_withdrawn, agent_removed> Change>
void prepare(context& at, const Change& change) {
  auto& state = at.state;
  ++state.layout;
  auto* room = find_room(at, change.agent);
  if (room == nullptr)
    return;
  while (!room->holds.empty())
    at.release_holds(*room->holds.back()->owner);
  while (!room->offers.empty())
    at.forget_offer(*room->offers.back());
  for (auto next = state.earmarks.begin(); next != state.earmarks.end();)
    if (const auto& mark = *next++; mark.claims.contains(room->number))
      end_earmark(at, *mark.owner);
  room->revocable.clear();
  state.on_loan.erase(room->number);
  state.lendable.erase(room->number);
  while (!std::same_as<Change, agent_withdrawn> && !room->tasks.empty())
    remove_task(at, room->tasks.begin()->second);
  if constexpr (std::same_as<Change, agent_removed>) {
    auto number = room->number;
    at.uncount(*room);
    state.changed.erase(number);
    state.rooms.erase(number);
  }
}

template <one_of<framework_inactive, framework_removed> Change>
void prepare(context& at, const Change& change) {
  for (auto* one : demands_of(at, change.framework))
    remove_demand(at, *one);
  if constexpr (std::same_as<Change, framework_removed>)
    at.state.frameworks.erase(change.framework);
}

void prepare(context& at, const framework_active& change) {
  for (auto* one : demands_of(at, change.framework))
    if (std::ranges::count(change.roles, one->spec.role) == 0)
      remove_demand(at, *one);
}

/// Holds must pass the new quota. Their victims stay condemned, so the next
/// plan finds the same room.
void prepare(context& at, const roles_configured& change) {
  for (auto& [key, one] : at.state.demands) {
    end_earmark(at, one);
    at.release_holds(one);
  }
  for (auto& [number, room] : at.state.rooms)
    room.counted = {};
  at.state.quota.configure(change.roles);
  ++at.state.layout;
}

// -- after a change -----------------------------------------------------------

template <class Change>
void follow(context&, const Change&) {
}

void follow(context& at, const demand_change_ptr& change) {
  at.state.in_use = true;
  std::visit(
    [&](const auto& what) {
      handle(at, what);
    },
    change->what);
}

void follow(context& at, const agent_offerable& change) {
  change.total.for_each_part([&](auto, const auto&, const resource_tag& tag) {
    if (tag.is_reserved() && tag.reservations().front().is_static)
      at.state.reserved_roles.insert(tag.reservations().front().role);
  });
}

void follow(context& at, const roles_configured&) {
  at.state.clients_changed = true;
}

template <one_of<framework_active, framework_inactive, framework_removed,
                 framework_paused, roles_revived, roles_suppressed>
            Change>
void follow(context& at, const Change& change) {
  at.state.clients_changed = true;
  if (const auto* framework = at.cluster.find(change.framework))
    for (const auto& [role, client] : framework->clients)
      if (at.cluster.clients.at(client).wants->takes_revocable)
        at.state.in_use = true;
  if constexpr (std::same_as<Change, framework_active>) {
    for (auto* one : demands_of(at, change.framework)) {
      one->wants = at.cluster.clients.at(one->client).wants;
      one->exhausted = false;
      one->layout = 0;
      one->reported.reset();
      trim_holds(at, *one);
    }
  }
}

template <one_of<offered_used, offered_returned, offered_converted> Change>
void follow(context& at, const Change& change) {
  if constexpr (std::same_as<Change, offered_converted>)
    ++at.state.layout;
  if (!at.state.in_use)
    return;
  auto* room = find_room(at, change.agent);
  if (room == nullptr)
    return;
  offer_answer answer{change.framework,
                      find_client(at, change.framework, change.role)};
  if constexpr (std::same_as<Change, offered_converted>)
    answer.amount = change.consumed;
  else
    answer.amount = change.amount;
  if constexpr (std::same_as<Change, offered_returned>)
    answer.refuse_for = change.refuse_for;
  else
    answer.used = true;
  note_answer(at, *room, answer);
}

} // namespace

void before_change(context& at, const allocation_change& change) {
  std::visit(
    [&](const auto& what) {
      prepare(at, what);
    },
    change);
}

void after_change(context& at, const allocation_change& change) {
  std::visit(
    [&](const auto& what) {
      follow(at, what);
    },
    change);
}

} // namespace agora::demands
