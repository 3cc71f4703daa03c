// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/placement/launch_queue.hpp"

#include "actors/frameworks/service/balancing/answer_judge.hpp"
#include "actors/frameworks/service/model/capacity.hpp"
#include "actors/frameworks/service/model/instance_id.hpp"
#include "actors/frameworks/service/model/residency.hpp"
#include "actors/frameworks/service/placement/launch_request.hpp"
#include "actors/frameworks/service/placement/placement_round.hpp"
#include "actors/frameworks/service/placement/spec_needs.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/validation/demand_limits.hpp"

#include <algorithm>
#include <utility>

namespace agora::service {

namespace {

/// The roles of waiting schedulers that offers are asked in, and for how long.
constexpr size_t scheduler_roles = 24;
constexpr timestamp scheduler_turn = 7'000;

/// A turn for which no offer has room only records why, for `explain`. A round
/// has so many of them, besides one for each service that has long had none.
/// Otherwise each offer would cost time for every waiting service.
constexpr size_t futile_turns = 64;
constexpr timestamp explanation_interval = 10'000;

/// In a longer line, a service rarely gets a second turn in one round, and
/// would be planned anew for each instance. So it places several in a row, but
/// not with its first one: scarce room must still give each service an
/// instance.
constexpr size_t long_line = 1'000;
constexpr int long_turn = 4;

/// Whether new instances take the place of others, and so begin on trial.
bool displaces_others(const service_entry& service, const Spec& spec) {
  return std::ranges::any_of(service.instances, [&](const auto& entry) {
    const auto& one = entry.second;
    return !one.record.stopping()
           && (one.record.config() != spec.config() || one.leaving
               || one.is_unreachable());
  });
}

/// Marks the key of an old version; an id begins with '/'.
constexpr char old_mark = '-';

std::string key_text(const demand_key& key) {
  return key.is_old ? old_mark + key.service : key.service;
}

demand_key key_from(const std::string& text) {
  auto is_old = text.starts_with(old_mark);
  return {text.substr(is_old ? 1 : 0), is_old};
}

/// A preemptible app keeps its priority, which says what it may displace.
kit::task_class class_of_demand(const Spec& spec, const launch_demand& demand) {
  auto kind = class_of(spec);
  if (demand.is_wish && !kind.is_preemptible)
    kind.priority = -priority_limit;
  return kind;
}

void set_member(std::set<demand_key>& keys, const demand_key& key,
                bool is_member) {
  if (is_member)
    keys.insert(key);
  else
    keys.erase(key);
}

} // namespace

void launch_queue::unready(const demand_key& key, launch_demand& demand) {
  if (!std::exchange(demand.is_ready, false))
    return;
  autoscaled_.erase(key);
  urgent_.erase(key);
  ready_.erase(key);
  stated_.withdraw(key_text(key));
}

void launch_queue::set_demands(const std::string& id, const service_goal& goal,
                               size_t of_target, size_t of_old,
                               launch_wish wish) {
  // A target that has had no room yet gets the first chance, or an upgrade in a
  // full cluster could never begin.
  if (wish.count > 0 && !wish.is_old)
    set_demand({id}, goal.versions.data(), wish.count, false, true);
  else
    set_demand({id}, goal.versions.data(), of_target,
               of_old > 0 && !goal.target_is_suspect, false);
  if (wish.count > 0 && wish.is_old)
    set_demand({id, true}, goal.old(), wish.count, false, true);
  else
    set_demand({id, true}, goal.old(), of_old, goal.target_is_suspect, false);
}

void launch_queue::set_demand(const demand_key& key,
                              const version_goal* version, size_t count,
                              bool is_urgent, bool is_wish) {
  auto text = key_text(key);
  if (count == 0) {
    if (auto gone = index_.extract(text)) {
      unready(key, *gone.mapped());
      demands_.erase(key);
    }
    return;
  }
  auto*& indexed = index_[text];
  if (indexed == nullptr)
    indexed = &demands_[key];
  auto& demand = *indexed;
  const auto* spec = version->spec;
  auto delayed = version->delayed_until > context_.now
                 || blocks_launch(list_addresses(context_.table, spec->app()));
  const auto* child = child_of(context_.table, key.service);
  const auto& role
    = child != nullptr ? child->lineage().scheduler_role() : spec->app().role();
  if (demand.config != spec->config() || demand.role != role
      || demand.is_wish != is_wish) {
    unready(key, demand);
    demand = {};
    demand.is_wish = is_wish;
    demand.config = spec->config();
    demand.role = role;
    if (!is_resident(spec->app()))
      demand.least_needs = needs_of(*spec).scalars;
    demand.since = context_.now;
  }
  if (delayed)
    unready(key, demand);
  if (!demand.is_ready)
    demand.state = v1::DemandStatus::UNKNOWN;
  if (!delayed) {
    want(text, class_of_demand(*spec, demand), demand.role);
    demand.takes_ordinary_offers = !class_of(*spec).needs_demand();
    set_member(urgent_, key, is_urgent || spec->app().daemon());
    set_member(autoscaled_, key, is_wish || spec->app().has_autoscale());
    if (!demand.is_ready || count > demand.count || child != nullptr)
      revive(demand.role);
    if (!std::exchange(demand.is_ready, true))
      ready_.emplace(key, &demand);
  }
  demand.count = count;
  demand.delayed_until = version->delayed_until;
}

contender
launch_queue::make_contender(const demand_key& key,
                             const std::vector<kit::open_offer>& offers) {
  auto& service = *context_.table.find(key.service);
  auto goal = goal_of(context_.table, service, context_.now);
  const auto& spec = key.is_old ? *service.old_spec() : *goal.target();
  // The places of the service's other version are left to that one.
  auto is_foreign = [&](const std::string& place) {
    return goal.old_places.contains(place) != key.is_old;
  };
  auto& demand = *index_.at(key_text(key));
  auto request = request_for(spec, context_, service);
  request.role = demand.role;
  request.count = demand.count;
  request.kind = class_of_demand(spec, demand);
  request.next_offer = next_offer_++;
  request.demand = stated_.name_of(key_text(key));
  request.new_id = [this, &service] {
    return make_instance_id(service.id, context_.new_uuid());
  };
  if (request.only_agents)
    std::erase_if(*request.only_agents, is_foreign);
  if (auto pinned = pins_.find(service.id); pinned != pins_.end())
    request.only_agents = std::set{pinned->second};
  contender who{service,
                spec,
                demand,
                {std::move(request), offers, demand.survey, context_.now}};
  if (is_resident(spec.app())) {
    who.idle = reservations_.idle_of(service);
    who.room = key.is_old ? 0 : reservations_.room_of(service, spec);
  }
  if (spec.app().numbered())
    who.numbers = reservations_.unreserved_numbers(service, spec);
  std::erase_if(who.idle, is_foreign);
  std::erase_if(who.numbers, [&](uint32_t number) {
    return is_foreign(std::to_string(number));
  });
  who.addresses = list_addresses(context_.table, spec.app());
  who.is_old = key.is_old;
  if (goal.old() != nullptr || displaces_others(service, spec)) {
    who.trial = trial_of(spec);
    who.awaits_answer = !key.is_old && must_answer_first(context_.table, spec);
  }
  return who;
}

v1::Demand launch_queue::describe(const std::string& key) {
  const std::vector<kit::open_offer> none;
  auto who = make_contender(key_from(key), none);
  auto request = who.planner.request();
  // An instance that returns to its reservation needs no new room.
  if (is_resident(who.spec.app()))
    request.count = std::min(request.count, who.room);
  else if (who.spec.app().numbered())
    request.count = std::min(request.count, who.numbers.size());
  return demand_with_replicas(request, who.service, who.service.id);
}

std::string launch_queue::explain(const demand_key& key) const {
  // The master's message speaks only of resources.
  if (auto found = demands().find(key);
      found != demands().end() && never_fits(key)) {
    const auto& unused = found->second.last_unused;
    if (!unused.empty() && std::ranges::none_of(unused, [](const auto& one) {
          return one.unmet.empty();
        }))
      return "no agent can run it; " + unused.back().host + " "
             + unused.back().unmet.front();
  }
  return stated_.explain(key_text(key));
}

std::string launch_queue::obstacle_code(const demand_key& key) const {
  return stated_.obstacle_code(key_text(key));
}

bool launch_queue::never_fits(const demand_key& key) const {
  return stated_.never_fits(key_text(key));
}

bool launch_queue::take_turn(placement_round& round, contender& who) {
  const demand_key key{who.service.id, who.is_old};
  if (!round.place_one(who)) {
    if (who.is_deferred)
      defer(key_text(key), who.demand.role, who.demand.survey.deadline());
    return false;
  }
  if (who.demand.count == 0) {
    unready(key, who.demand);
    return false;
  }
  stated_.postpone(key_text(key), context_.now);
  if (who.planner.has_surveyed() || !who.spec.app().constraints().empty())
    revive(who.demand.role);
  return true;
}

std::list<contender> launch_queue::take_first_turns(placement_round& round) {
  std::set<const launch_demand*> addressed;
  for (const auto& open : round.offers)
    if (auto one = ready_.find(key_from(stated_.key_of(open.offer->demand())));
        one != ready_.end())
      addressed.insert(one->second);
  std::list<contender> again;
  size_t futile = 0;
  auto is_long_line = ready_.size() > long_line;
  auto next = ready_.upper_bound(last_served_);
  for (auto turns = ready_.size(); turns > 0 && !round.is_full(); --turns) {
    if (next == ready_.end())
      next = ready_.begin();
    // The turn may erase this entry, but no other.
    const auto& [key, ready] = *next++;
    auto& demand = *ready;
    auto is_futile = !addressed.contains(&demand)
                     && !(demand.takes_ordinary_offers
                          && round.has_left(demand.role, demand.least_needs));
    if ((is_futile && ++futile > futile_turns
         && std::abs(context_.now - demand.last_turn_at) < explanation_interval)
        || demand.is_wish || urgent_.contains(key))
      continue;
    demand.last_turn_at = context_.now;
    last_served_ = key;
    auto who = make_contender(key, round.offers);
    auto turns_left
      = is_long_line && !who.service.instances.empty() ? long_turn : 1;
    auto wants_more = true;
    for (; wants_more && turns_left > 0 && !round.is_full(); --turns_left)
      wants_more = take_turn(round, who);
    if (wants_more)
      again.push_back(std::move(who));
  }
  return again;
}

std::map<demand_key, size_t>
launch_queue::place_wishes(placement_round& round) {
  std::map<demand_key, size_t> placed;
  for (const auto& key : std::set{autoscaled_}) {
    if (!demands_.at(key).is_wish)
      continue;
    auto who = make_contender(key, round.offers);
    auto before = who.demand.count;
    while (!round.is_full() && take_turn(round, who))
      continue;
    if (who.demand.count < before)
      placed[key] = before - who.demand.count;
  }
  return placed;
}

void launch_queue::take_statuses(const v1::scheduler::Event::Demands& news) {
  stated_.take_statuses(news);
  std::map<std::string, v1::DemandStatus::State> states;
  for (const auto& reported : news.statuses())
    states[reported.name()] = reported.state();
  for (const auto& key : autoscaled_) {
    auto found = states.find(stated_.name_of(key_text(key)));
    if (found == states.end())
      continue;
    demands_.at(key).state = found->second;
    context_.changed.insert(key.service);
  }
}

std::map<demand_key, size_t>
launch_queue::take_offers(const v1::scheduler::Event::Offers& offers) {
  placement_round round{context_, offers};
  for (size_t i = 0; i < round.offers.size(); ++i) {
    auto& open = round.offers[i];
    // It has only the room of a demand, and says nothing about reservations.
    if (open.offer->has_demand())
      continue;
    reservations_.follow(*open.offer, round.own[i]);
    reservations_.drop_partial(*open.offer, round.own[i]);
    open.add_operations(reservations_.take_releases(*open.offer, round.own[i]));
    open.add_operations(
      reservations_.take_restores(*open.offer, round.own[i], open.balance));
  }
  for (const auto& key : std::set{urgent_}) {
    auto who = make_contender(key, round.offers);
    while (!round.is_full() && take_turn(round, who))
      continue;
  }
  auto again = take_first_turns(round);
  while (!again.empty() && !round.is_full())
    again.remove_if([&](contender& who) {
      return !round.is_full() && !take_turn(round, who);
    });
  auto placed = place_wishes(round);
  answer(round.offers, round.is_full());
  return placed;
}

void launch_queue::choose_roles(role_set& used, role_set& wanted) {
  const auto& own = context_.table.role_users();
  for (const auto& entry : own)
    used.insert(entry.first);
  std::vector<std::string> schedulers;
  for (const auto& role :
       std::exchange(wanted, reservations_.releasing_roles())) {
    if (is_scheduler_role(role) && !own.contains(role))
      schedulers.push_back(role);
    else
      wanted.insert(role);
  }
  // A framework has a limited number of roles, so many schedulers take turns.
  auto first
    = static_cast<size_t>(context_.now / scheduler_turn) * scheduler_roles;
  for (size_t i = 0; i < std::min(schedulers.size(), scheduler_roles); ++i)
    wanted.insert(schedulers[(first + i) % schedulers.size()]);
}

} // namespace agora::service
