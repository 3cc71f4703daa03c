// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/placement/launch_queue.hpp"

#include "actors/frameworks/service/model/framework_codec.hpp"
#include "actors/frameworks/service/model/volume_codec.hpp"
#include "actors/frameworks/service/placement/constraint_matcher.hpp"
#include "actors/frameworks/service/placement/reservation_planner.hpp"
#include "actors/frameworks/service/placement/task_builder.hpp"
#include "actors/scheduler/managed_scheduler.hpp"
#include "actors/scheduler/scheduler_calls.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/resources/role_name.hpp"

#include <algorithm>
#include <list>

namespace agora::service {

namespace {

using namespace std::chrono_literals;

constexpr size_t unused_offers_kept = 32;
/// These bound the size of an ACCEPT, and the launches that wait for the log.
constexpr size_t accept_bytes = size_t{2} << 20;
constexpr size_t backlog_bytes = size_t{4} << 20;

/// Of the operations in an ACCEPT that are no launches.
constexpr size_t reserving_bytes = size_t{64} << 10;
constexpr size_t reserving_operations = 128;

/// The roles of waiting schedulers that offers are asked in, and for how long.
constexpr size_t scheduler_roles = 24;
constexpr timestamp scheduler_turn = 7'000;

struct open_offer {
  const v1::Offer* offer;
  offer_balance balance;
  /// What it has of each of the framework's reservations.
  std::map<std::string, resources> own = {};
  std::vector<v1::Offer::Operation> launches = {};
  size_t bytes = 0;
  size_t other_operations = 0;
  size_t other_bytes = 0;

  void add_operations(std::vector<v1::Offer::Operation> operations) {
    for (auto& operation : operations) {
      ++other_operations;
      other_bytes += launches.emplace_back(std::move(operation)).ByteSizeLong();
    }
  }

  bool is_for(const launch_demand& demand) const {
    return offer->allocation_info().role() == demand.role;
  }

  bool has_room_for(const App& app) const {
    return bytes < accept_bytes
           && (!is_resident(app)
               || (other_bytes < reserving_bytes
                   && other_operations < reserving_operations));
  }
};

/// One service during one round of offers.
struct contender {
  service_entry& service;
  const Spec& spec;
  launch_demand& demand;
  scalar_amounts needed;
  constraint_matcher constraints;
  size_t next_offer;
  /// Of a resident service: its reservations without an instance, and how many
  /// more it may make.
  std::vector<std::string> idle = {};
  size_t room = 0;
};

const v1::FrameworkStatus* child_of(const service_table& table,
                                    const std::string& id) {
  auto child = table.children.find(id);
  if (child == table.children.end())
    return nullptr;
  const auto& reported = child->second.status;
  return reported ? &*reported : nullptr;
}

/// Empty for an app.
task_variables scheduler_variables(const service_context& context,
                                   const App& app) {
  const auto* child = child_of(context.table, app.id());
  if (child == nullptr)
    return {};
  task_variables made{{managed_id_variable, child->framework_id().value()},
                      {managed_role_variable, app.role()},
                      {managed_path_variable, child->lineage().path()},
                      {managed_masters_variable, context.masters}};
  if (app.has_tenant())
    made["AGORA_SERVICE_PORTS"] = app.tenant().service_ports();
  return made;
}

/// An agent that has not even ended the last scheduler may be cut off.
bool has_last_scheduler(const contender& who, const v1::Offer& offer) {
  return is_framework(who.spec.app())
         && std::ranges::any_of(who.service.instances, [&](const auto& entry) {
              return entry.second.record.agent_id() == offer.agent_id().value();
            });
}

/// Places instances on one batch of offers.
class placement_round {
public:
  placement_round(service_context& context,
                  const v1::scheduler::Event::Offers& batch)
    : context_(context), backlog_(context.commits.bytes()) {
    for (const auto& offer : batch.offers()) {
      auto& open
        = offers.emplace_back(open_offer{&offer, offer_balance{offer}});
      open.own = own_reservations(offer, open.balance);
    }
  }

  bool is_full() const {
    return backlog_ >= backlog_bytes;
  }

  /// @returns false if no offer fits.
  bool place_one(contender& who) {
    for (size_t tried = 0; tried < offers.size(); ++tried) {
      auto& open = offers[who.next_offer++ % offers.size()];
      const auto& app = who.spec.app();
      if (open.is_for(who.demand) && open.has_room_for(app)
          && (is_resident(app) ? try_resident(who, open)
                               : try_plain(who, open)))
        return true;
    }
    for (size_t i = 0; i < offers.size(); ++i)
      if (offers[i].is_for(who.demand))
        note_unused(who, offers[i], i < unused_offers_kept);
    return false;
  }

  std::vector<open_offer> offers;

private:
  static bool fits_anew(const contender& who, const open_offer& on) {
    return on.balance.missing(who.spec.app(), who.needed).none()
           && who.constraints.first_violated(*on.offer) < 0;
  }

  std::string new_id(const contender& who) {
    return make_instance_id(who.service.id, context_.new_uuid());
  }

  bool try_plain(contender& who, open_offer& on) {
    if (!fits_anew(who, on) || has_last_scheduler(who, *on.offer))
      return false;
    auto id = new_id(who);
    who.constraints.place(*on.offer, who.service.instances[id].record);
    launch(who, on, id,
           on.balance.take(who.spec.app(), who.needed, context_.random));
    return true;
  }

  bool try_resident(contender& who, open_offer& on) {
    auto id = new_id(who);
    const resident_request request{who.spec, *on.offer, id, context_.random};
    for (auto idle = who.idle.begin(); idle != who.idle.end(); ++idle) {
      auto parts = on.own.find(*idle);
      const auto& record = context_.table.reservations.at(*idle);
      if (parts == on.own.end())
        continue;
      if (auto plan
          = plan_return(request, *idle, record, parts->second, on.balance)) {
        who.constraints.place(*on.offer, who.service.instances[id].record);
        launch_resident(who, on, id, *idle, std::move(*plan));
        who.idle.erase(idle);
        return true;
      }
    }
    auto plan = who.room > 0 && fits_anew(who, on)
                  ? plan_new_reservation(request, on.balance)
                  : std::nullopt;
    if (!plan)
      return false;
    --who.room;
    who.constraints.place(*on.offer, who.service.instances[id].record);
    context_.table.reservations[id].set_created_at(context_.now);
    launch_resident(who, on, id, id, std::move(*plan));
    return true;
  }

  void launch_resident(contender& who, open_offer& on, const std::string& id,
                       const std::string& reservation, reservation_plan plan) {
    auto& record = context_.table.reservations.at(reservation);
    record.set_role(who.spec.app().role());
    record.set_instance(id);
    record.mutable_ports()->Assign(plan.given.ports.begin(),
                                   plan.given.ports.end());
    auto& place = *record.mutable_place() = *on.offer;
    place.clear_resources();
    place.clear_executor_ids();
    *(plan.operations.empty() ? record.mutable_resources()
                              : record.mutable_planned())
      = resources_to_wire(plan.given.amount);
    context_.table.save_reservation(reservation);
    who.service.instances[id].record.set_reservation(reservation);
    on.add_operations(std::move(plan.operations));
    launch(who, on, id, plan.given);
  }

  void launch(contender& who, open_offer& on, const std::string& id,
              const allotment& given) {
    auto& placed = who.service.instances[id];
    auto& record = placed.record;
    record.set_agent_id(on.offer->agent_id().value());
    record.set_host(on.offer->hostname());
    record.set_version(who.spec.version());
    record.set_config(who.spec.config());
    record.set_staged_at(context_.now);
    if (is_framework(who.spec.app()))
      record.set_unsubscribed(true);
    record.mutable_ports()->Assign(given.ports.begin(), given.ports.end());
    auto bytes = on.launches
                   .emplace_back(build_launch(
                     who.spec, id, given.amount, record,
                     scheduler_variables(context_, who.spec.app())))
                   .ByteSizeLong();
    on.bytes += bytes;
    backlog_ += bytes;
    context_.table.save_instance(id, placed);
    context_.changed.insert(who.service.id);
    --who.demand.count;
    ++who.demand.processed_offers;
    who.demand.last_used_at = context_.now;
  }

  void note_unused(contender& who, const open_offer& open,
                   bool in_detail) const {
    const auto& offer = *open.offer;
    const auto& app = who.spec.app();
    auto needed = who.needed;
    auto violated = who.constraints.first_violated(offer);
    if (is_resident(app) && who.room == 0) {
      // Only a reservation here that cannot be resized says anything.
      auto here = std::ranges::find_if(who.idle, [&](const std::string& id) {
        return open.own.contains(id);
      });
      if (here == who.idle.end())
        return;
      for (size_t i = 0; i < needed.size(); ++i)
        needed.at(i) -= open.own.at(*here).scalar(scalar_names.at(i)).milli();
      violated = -1;
    }
    auto reasons = open.balance.missing(app, needed);
    reasons[static_cast<size_t>(shortage::constraint)] = violated >= 0;
    auto& demand = who.demand;
    ++demand.processed_offers;
    ++demand.unused_offers;
    for (size_t i = 0; i < reasons.size(); ++i)
      demand.declined.at(i) += reasons[i] ? 1 : 0;
    if (!in_detail || reasons.none())
      return;
    std::erase_if(demand.last_unused, [&](const unused_offer& earlier) {
      return earlier.agent_id == offer.agent_id().value();
    });
    if (demand.last_unused.size() == unused_offers_kept)
      demand.last_unused.pop_front();
    demand.last_unused.push_back(
      {offer.id().value(), offer.agent_id().value(), offer.hostname(), reasons,
       violated, open.balance.scalars(app), needed, context_.now});
  }

  service_context& context_;
  size_t backlog_;
};

} // namespace

bool launch_queue::unready(const std::string& id) {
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
  }
  // Offers that were declined before may be wanted now.
  if (!delayed && (!was_ready || count > demand.count || child != nullptr))
    roles_.revive(demand.role);
  demand.count = count;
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
  for (auto turns = ready_.size(); turns > 0 && !round.is_full(); --turns) {
    auto next = ready_.upper_bound(last_served_);
    last_served_ = (next != ready_.end() ? next : ready_.begin())->first;
    auto& service = *context_.table.find(last_served_);
    const auto& spec = *context_.table.effective_spec(service);
    contender who{service,
                  spec,
                  demands_.at(service.id),
                  with_volumes(scalars_of(spec), spec.app()),
                  {spec, context_, service},
                  next_offer_++};
    if (is_resident(spec.app())) {
      who.idle = reservations_.idle_of(service);
      who.room = reservations_.room_of(service, spec);
    }
    if (take_turn(who))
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
