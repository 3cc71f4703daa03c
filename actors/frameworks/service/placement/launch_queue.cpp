// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/placement/launch_queue.hpp"

#include "actors/frameworks/kit/placement/offer_answers.hpp"
#include "actors/frameworks/service/codec/framework_codec.hpp"
#include "actors/frameworks/service/model/capacity.hpp"
#include "actors/frameworks/service/model/instance_id.hpp"
#include "actors/frameworks/service/model/residency.hpp"
#include "actors/frameworks/service/placement/placement_round.hpp"
#include "actors/frameworks/service/placement/spec_needs.hpp"
#include "actors/scheduler/scheduler_calls.hpp"
#include "runtime/resources/role_name.hpp"

#include <algorithm>
#include <list>

namespace agora::service {

namespace {

/// The roles of waiting schedulers that offers are asked in, and for how long.
constexpr size_t scheduler_roles = 24;
constexpr timestamp scheduler_turn = 7'000;

/// Whether new instances take the place of others, and so begin on trial.
bool displaces_others(const service_entry& service, const Spec& spec) {
  return std::ranges::any_of(service.instances, [&](const auto& entry) {
    const auto& one = entry.second;
    return !one.record.stopping()
           && (one.record.config() != spec.config() || one.leaving
               || one.is_unreachable());
  });
}

kit::placement_request request_for(const Spec& spec, service_context& context,
                                   const service_entry& service) {
  kit::placement_request request;
  request.needs = needs_of(spec);
  request.features = agent_needs_of(spec);
  if (auto wrong = service.mismatches.find(spec.config());
      wrong != service.mismatches.end() && context.now < wrong->second.until)
    request.features.wrong_architectures = wrong->second.names;
  request.constraints = constraints_of(spec, context, service);
  request.new_id = [&context, &service] {
    return make_instance_id(service.id, context.new_uuid());
  };
  request.avoided_agents = service.avoided.at(context.now);
  if (spec.app().daemon())
    request.only_agents = service.vacant_agents();
  if (is_framework(spec.app()))
    request.occupied_agents.emplace();
  for (const auto& [id, one] : service.instances) {
    // If this agent is offered it has returned, and an update is on the way.
    if (one.is_unreachable() && one.may_serve())
      request.ignored_agents.insert(one.record.agent_id());
    // An agent that has not even ended the last scheduler may be cut off.
    if (request.occupied_agents)
      request.occupied_agents->insert(one.record.agent_id());
  }
  return request;
}

} // namespace

bool launch_queue::unready(const demand_key& key) {
  urgent_.erase(key);
  auto was = ready_.extract(key);
  if (!was.empty() && --ready_roles_.at(was.mapped()) == 0)
    ready_roles_.erase(was.mapped());
  return !was.empty();
}

void launch_queue::set_demands(const std::string& id, const service_goal& goal,
                               size_t of_target, size_t of_old) {
  // A target that has had no room yet gets the first chance, or an upgrade in a
  // full cluster could never begin.
  set_demand({id}, goal.versions.data(), of_target,
             of_old > 0 && !goal.target_is_suspect);
  set_demand({id, true}, goal.old(), of_old, goal.target_is_suspect);
}

void launch_queue::set_demand(const demand_key& key,
                              const version_goal* version, size_t count,
                              bool is_urgent) {
  auto was_ready = unready(key);
  if (count == 0) {
    demands_.erase(key);
    return;
  }
  const auto* spec = version->spec;
  auto delayed = version->delayed_until > context_.now
                 || blocks_launch(list_addresses(context_.table, spec->app()));
  auto& demand = demands_[key];
  const auto* child = child_of(context_.table, key.service);
  const auto& role
    = child != nullptr ? child->lineage().scheduler_role() : spec->app().role();
  if (demand.config != spec->config() || demand.role != role) {
    demand = {};
    demand.config = spec->config();
    demand.role = role;
    demand.since = context_.now;
    was_ready = false;
  }
  if (!delayed) {
    ready_.emplace(key, demand.role);
    ++ready_roles_[demand.role];
    if (is_urgent || spec->app().daemon())
      urgent_.insert(key);
  }
  // Offers that were declined before may be wanted now.
  if (!delayed && (!was_ready || count > demand.count || child != nullptr))
    roles_.revive(demand.role);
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
  auto& demand = demands_.at(key);
  auto request = request_for(spec, context_, service);
  request.role = demand.role;
  request.count = demand.count;
  request.next_offer = next_offer_++;
  if (request.only_agents)
    std::erase_if(*request.only_agents, is_foreign);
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
  if (goal.old() != nullptr || displaces_others(service, spec))
    who.trial = trial_of(spec);
  return who;
}

void launch_queue::take_offers(const v1::scheduler::Event::Offers& offers) {
  placement_round round{context_, offers};
  for (size_t i = 0; i < round.offers.size(); ++i) {
    auto& open = round.offers[i];
    roles_.offered(open.offer->allocation_info().role());
    reservations_.drop_partial(*open.offer, round.own[i]);
    open.add_operations(reservations_.take_releases(*open.offer, round.own[i]));
    open.add_operations(
      reservations_.take_restores(*open.offer, round.own[i], open.balance));
  }
  std::list<contender> again;
  auto take_turn = [&](contender& who) {
    if (!round.place_one(who)) {
      if (who.is_deferred)
        revives_.emplace(who.demand.survey.deadline(), who.demand.role);
      return false;
    }
    // An agent that was too crowded may be the right one now.
    if (who.demand.count > 0
        && (who.planner.has_surveyed()
            || !who.spec.app().constraints().empty()))
      roles_.revive(who.demand.role);
    if (who.demand.count == 0)
      unready({who.service.id, who.is_old});
    return who.demand.count > 0;
  };
  for (const auto& key : std::set{urgent_}) {
    auto who = make_contender(key, round.offers);
    while (!round.is_full() && take_turn(who))
      continue;
  }
  for (auto turns = ready_.size(); turns > 0 && !round.is_full(); --turns) {
    auto next = ready_.upper_bound(last_served_);
    last_served_ = (next != ready_.end() ? next : ready_.begin())->first;
    if (urgent_.contains(last_served_))
      continue;
    if (auto who = make_contender(last_served_, round.offers); take_turn(who))
      again.push_back(std::move(who));
  }
  while (!again.empty() && !round.is_full())
    again.remove_if([&](contender& who) {
      return !round.is_full() && !take_turn(who);
    });
  kit::answer_offers(round.offers, round.is_full(), context_.commits, calls_);
}

void launch_queue::resubscribed() {
  roles_.resubscribed();
}

std::vector<v1::scheduler::Call> launch_queue::take_calls() {
  while (!revives_.empty() && revives_.begin()->first <= context_.now)
    roles_.revive(revives_.extract(revives_.begin()).value().second);
  kit::role_subscription::role_set all;
  for (const auto& entry : context_.table.role_users())
    all.insert(entry.first);
  auto wanted = reservations_.releasing_roles();
  std::vector<std::string> schedulers;
  for (const auto& entry : ready_roles_) {
    if (is_scheduler_role(entry.first) && !all.contains(entry.first))
      schedulers.push_back(entry.first);
    else
      wanted.insert(entry.first);
  }
  // A framework has a limited number of roles, so many schedulers take turns.
  auto first
    = static_cast<size_t>(context_.now / scheduler_turn) * scheduler_roles;
  for (size_t i = 0; i < std::min(schedulers.size(), scheduler_roles); ++i)
    wanted.insert(schedulers[(first + i) % schedulers.size()]);
  kit::add_role_calls(roles_.take_calls(std::move(all), wanted), calls_);
  return std::exchange(calls_, {});
}

} // namespace agora::service
