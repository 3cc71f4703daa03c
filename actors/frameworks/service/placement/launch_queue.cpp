// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/placement/launch_queue.hpp"

#include "actors/frameworks/service/model/volume_codec.hpp"
#include "actors/frameworks/service/placement/placement_round.hpp"
#include "actors/scheduler/scheduler_calls.hpp"
#include "runtime/resources/role_name.hpp"

#include <algorithm>
#include <list>

namespace agora::service {

namespace {

using namespace std::chrono_literals;

/// The roles of waiting schedulers that offers are asked in, and for how long.
constexpr size_t scheduler_roles = 24;
constexpr timestamp scheduler_turn = 7'000;

} // namespace

bool launch_queue::unready(const std::string& id) {
  ready_daemons_.erase(id);
  auto was = ready_.extract(id);
  if (!was.empty() && --ready_roles_.at(was.mapped()) == 0)
    ready_roles_.erase(was.mapped());
  return !was.empty();
}

void launch_queue::set_demand(const std::string& id, const Spec* spec,
                              size_t count, bool delayed) {
  auto was_ready = unready(id);
  if (count == 0) {
    demands_.erase(id);
    return;
  }
  auto& demand = demands_[id];
  const auto* child = child_of(context_.table, id);
  const auto& role
    = child != nullptr ? child->lineage().scheduler_role() : spec->app().role();
  if (demand.config != spec->config() || demand.role != role) {
    demand = {};
    demand.config = spec->config();
    demand.role = role;
    demand.since = context_.now;
  }
  if (!delayed) {
    ready_.emplace(id, demand.role);
    ++ready_roles_[demand.role];
    if (spec->app().daemon())
      ready_daemons_.insert(id);
  }
  // Offers that were declined before may be wanted now.
  if (!delayed && (!was_ready || count > demand.count || child != nullptr))
    roles_.revive(demand.role);
  demand.count = count;
}

contender launch_queue::make_contender(const std::string& id) {
  auto& service = *context_.table.find(id);
  const auto& spec = *context_.table.effective_spec(service);
  contender who{service,
                spec,
                demands_.at(id),
                with_volumes(scalars_of(spec), spec.app()),
                {spec, context_, service},
                next_offer_++};
  if (is_resident(spec.app())) {
    who.idle = reservations_.idle_of(service);
    who.room = reservations_.room_of(service, spec);
  }
  if (spec.app().numbered())
    who.numbers = reservations_.unreserved_numbers(service, spec);
  if (spec.app().daemon())
    who.vacant = service.vacant_agents();
  who.addresses = list_addresses(context_.table, spec.app());
  return who;
}

void launch_queue::take_offers(const v1::scheduler::Event::Offers& offers) {
  placement_round round{context_, offers};
  for (auto& open : round.offers) {
    roles_.offered(open.offer->allocation_info().role());
    reservations_.drop_partial(*open.offer, open.own);
    open.add_operations(reservations_.take_releases(*open.offer, open.own));
  }
  std::list<contender> again;
  auto take_turn = [&](contender& who) {
    if (!round.place_one(who))
      return false;
    // An agent that GROUP_BY ruled out may be the right one now.
    if (who.demand.count > 0 && !who.spec.app().constraints().empty())
      roles_.revive(who.demand.role);
    if (who.demand.count == 0)
      unready(who.service.id);
    return who.demand.count > 0;
  };
  // Other apps can go elsewhere, so daemons come first.
  for (const auto& id : std::set{ready_daemons_}) {
    auto who = make_contender(id);
    while (!round.is_full() && take_turn(who))
      continue;
  }
  for (auto turns = ready_.size(); turns > 0 && !round.is_full(); --turns) {
    auto next = ready_.upper_bound(last_served_);
    last_served_ = (next != ready_.end() ? next : ready_.begin())->first;
    if (ready_daemons_.contains(last_served_))
      continue;
    if (auto who = make_contender(last_served_); take_turn(who))
      again.push_back(std::move(who));
  }
  while (!again.empty() && !round.is_full())
    again.remove_if([&](contender& who) {
      return !round.is_full() && !take_turn(who);
    });
  std::vector<v1::OfferID> unused;
  for (auto& open : round.offers) {
    if (open.launches.empty())
      unused.push_back(open.offer->id());
    else
      context_.commits.call(
        calls::accept({open.offer->id()}, std::move(open.launches), 0ms));
  }
  if (!unused.empty())
    calls_.push_back(calls::decline(unused, round.is_full() ? 100ms : 5'000ms));
}

void launch_queue::resubscribed() {
  roles_.resubscribed();
}

std::vector<v1::scheduler::Call> launch_queue::take_calls() {
  role_subscription::role_set all;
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
  // A SUPPRESS goes before the declines, and a REVIVE ends their filters.
  for (auto& call : roles_.take_calls(std::move(all), wanted))
    calls_.insert(call.has_revive()
                    ? calls_.end()
                    : std::ranges::find(calls_, v1::scheduler::Call::DECLINE,
                                        &v1::scheduler::Call::type),
                  std::move(call));
  return std::exchange(calls_, {});
}

} // namespace agora::service
