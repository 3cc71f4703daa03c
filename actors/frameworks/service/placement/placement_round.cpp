// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/placement/placement_round.hpp"

#include "actors/frameworks/service/configuration/instance_files.hpp"
#include "actors/frameworks/service/model/framework_codec.hpp"
#include "actors/frameworks/service/model/volume_codec.hpp"
#include "actors/frameworks/service/placement/task_builder.hpp"
#include "actors/frameworks/service/state/orphans.hpp"
#include "actors/scheduler/managed_scheduler.hpp"
#include "runtime/resources/resources_codec.hpp"

#include <algorithm>

namespace agora::service {

namespace {

constexpr size_t unused_offers_kept = 32;
/// These bound the size of an ACCEPT, and the launches that wait for the log.
constexpr size_t accept_bytes = size_t{2} << 20;
constexpr size_t backlog_bytes = size_t{4} << 20;

/// Of the operations in an ACCEPT that are no launches.
constexpr size_t reserving_bytes = size_t{64} << 10;
constexpr size_t reserving_operations = 128;

/// The master sends at most so many offers in one event.
constexpr size_t full_batch = 32;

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

/// Reorders a reservation's host ports so that each stays with its name. Peers
/// and outdated routes would otherwise reach another port of the instance.
void follow_port_names(const App& before, const App& after,
                       ReservationRecord& record) {
  auto defined = before.port_definitions();
  if (defined.size() != record.ports_size())
    return;
  for (int i = 0; i < std::min(defined.size(), after.port_definitions_size());
       ++i) {
    const auto& name = after.port_definitions(i).name();
    auto at
      = static_cast<int>(std::ranges::find(defined, name, &PortDefinition::name)
                         - defined.begin());
    if (name.empty() || at == defined.size())
      continue;
    defined.SwapElements(i, at);
    record.mutable_ports()->SwapElements(i, at);
  }
}

/// An agent that has not even ended the last scheduler may be cut off.
bool has_last_scheduler(const contender& who, const v1::Offer& offer) {
  return is_framework(who.spec.app())
         && std::ranges::any_of(who.service.instances, [&](const auto& entry) {
              return entry.second.record.agent_id() == offer.agent_id().value();
            });
}

} // namespace

const v1::FrameworkStatus* child_of(const service_table& table,
                                    const std::string& id) {
  auto child = table.children.find(id);
  if (child == table.children.end())
    return nullptr;
  const auto& reported = child->second.status;
  return reported ? &*reported : nullptr;
}

bool open_offer::has_room_for(const App& app) const {
  return bytes < accept_bytes
         && (!is_resident(app)
             || (other_bytes < reserving_bytes
                 && other_operations < reserving_operations));
}

placement_round::placement_round(service_context& context,
                                 const v1::scheduler::Event::Offers& batch)
  : context_(context), backlog_(context.commits.bytes()) {
  for (const auto& offer : batch.offers()) {
    auto& open = offers.emplace_back(open_offer{&offer, offer_balance{offer}});
    open.own = own_reservations(offer, open.balance);
  }
}

bool placement_round::is_full() const {
  return backlog_ >= backlog_bytes;
}

bool placement_round::place_one(contender& who) {
  const auto& app = who.spec.app();
  if (!who.idle.empty())
    for (auto& open : offers)
      if (who.wants(open) && open.has_room_for(app) && try_return(who, open))
        return true;
  auto has_place
    = is_resident(app) ? who.room > 0 : !app.numbered() || !who.numbers.empty();
  while (auto* open = has_place ? choose(who) : nullptr) {
    who.is_deferred = should_defer(who);
    if (who.is_deferred)
      return false;
    if (try_new_place(who, *open))
      return true;
    who.unfit.insert(open);
  }
  for (size_t i = 0; i < offers.size(); ++i)
    if (who.wants(offers[i]))
      note_unused(who, offers[i], i < unused_offers_kept);
  return false;
}

bool placement_round::fits_anew(const contender& who, const open_offer& on) {
  return on.has_room_for(who.spec.app()) && !has_last_scheduler(who, *on.offer)
         && on.balance.missing(who.spec.app(), who.needed).none();
}

open_offer* placement_round::choose(contender& who) {
  open_offer* best = nullptr;
  crowding least;
  for (size_t tried = 0; tried < offers.size(); ++tried) {
    auto& open = offers[who.next_offer++ % offers.size()];
    if (!who.wants(open) || who.unfit.contains(&open)
        || who.service.avoided.contains(open.offer->agent_id().value(),
                                        context_.now))
      continue;
    auto here = who.constraints.crowding_at(*open.offer);
    if ((best != nullptr && here >= least)
        || who.constraints.first_violated(*open.offer) >= 0)
      continue;
    if (!fits_anew(who, open)) {
      who.unfit.insert(&open);
      who.demand.survey.note_no_room(*open.offer);
      continue;
    }
    best = &open;
    least = here;
    if (least <= who.least)
      break;
  }
  if (best == nullptr && who.service.avoided.clear())
    return choose(who);
  who.least = least;
  return best;
}

bool placement_round::should_defer(contender& who) {
  const auto& app = who.spec.app();
  // The role "*" has no quota, so a small batch has all agents that are free.
  auto may_be_partial = who.demand.role != "*" || offers.size() >= full_batch;
  if (app.daemon() || who.least == crowding{}
      || (!may_be_partial && who.least.in_groups == crowding{}.in_groups))
    return false;
  auto& survey = who.demand.survey;
  if (!std::exchange(who.is_surveyed, true))
    for (const auto& open : offers)
      if (who.wants(open) && !who.unfit.contains(&open) && fits_anew(who, open))
        survey.note_room(*open.offer, context_.now);
  if (who.credit == 0) {
    if (survey.expects_better(who.least, who.constraints, context_.now))
      return true;
    // An agent's even share goes at once, or each instance would take a round.
    who.credit = std::max<size_t>(
      who.demand.count / std::max<size_t>(survey.size(), 1), 1);
  }
  --who.credit;
  return false;
}

std::string placement_round::new_id(const contender& who) {
  return make_instance_id(who.service.id, context_.new_uuid());
}

bool placement_round::try_return(contender& who, open_offer& on) {
  for (auto idle = who.idle.begin(); idle != who.idle.end(); ++idle) {
    auto parts = on.own.find(*idle);
    if (parts == on.own.end())
      continue;
    auto id = new_id(who);
    const resident_request request{who.spec, *on.offer, id, context_.random};
    auto record = context_.table.reservations.at(*idle);
    if (const auto* last = who.service.find_config(record.config()))
      follow_port_names(last->app(), who.spec.app(), record);
    if (auto plan
        = plan_return(request, *idle, record, parts->second, on.balance)) {
      who.constraints.place(*on.offer, who.service.instances[id].record);
      launch_resident(who, on, id, *idle, std::move(*plan));
      who.idle.erase(idle);
      return true;
    }
  }
  return false;
}

bool placement_round::try_new_place(contender& who, open_offer& on) {
  auto id = new_id(who);
  if (!is_resident(who.spec.app())) {
    auto& record = who.service.instances[id].record;
    who.constraints.place(*on.offer, record);
    who.assign_number(record);
    who.vacant.erase(on.offer->agent_id().value());
    launch(who, on, id,
           on.balance.take(who.spec.app(), who.needed, context_.random));
    return true;
  }
  const resident_request request{who.spec, *on.offer, id, context_.random};
  auto plan = plan_new_reservation(request, on.balance);
  if (!plan)
    return false;
  --who.room;
  who.constraints.place(*on.offer, who.service.instances[id].record);
  context_.table.reservations[id].set_created_at(context_.now);
  who.assign_number(context_.table.reservations[id]);
  launch_resident(who, on, id, id, std::move(*plan));
  return true;
}

void placement_round::launch_resident(contender& who, open_offer& on,
                                      const std::string& id,
                                      const std::string& reservation,
                                      reservation_plan plan) {
  auto& record = context_.table.reservations.at(reservation);
  record.set_role(who.spec.app().role());
  record.set_instance(id);
  record.set_config(who.spec.config());
  record.mutable_ports()->Assign(plan.given.ports.begin(),
                                 plan.given.ports.end());
  auto& place = *record.mutable_place() = *on.offer;
  place.clear_resources();
  place.clear_executor_ids();
  place.clear_freed_ports();
  *(plan.operations.empty() ? record.mutable_resources()
                            : record.mutable_planned())
    = resources_to_wire(plan.given.amount);
  context_.table.save_reservation(reservation);
  who.service.instances[id].record.set_reservation(reservation);
  if (record.has_number())
    who.service.instances[id].record.set_number(record.number());
  on.add_operations(std::move(plan.operations));
  launch(who, on, id, plan.given);
  if (record.restoring() || record.expects_data())
    require_volume_data(on.launches.back());
}

void placement_round::launch(contender& who, open_offer& on,
                             const std::string& id, const allotment& given) {
  auto& placed = who.service.instances[id];
  auto& record = placed.record;
  record.set_host(on.offer->hostname());
  if (on.offer->has_url())
    record.set_agent_port(on.offer->url().address().port());
  record.set_version(who.spec.version());
  record.set_config(who.spec.config());
  record.set_staged_at(context_.now);
  if (who.trial > 0)
    record.set_trial(who.trial);
  if (is_framework(who.spec.app()))
    record.set_unsubscribed(true);
  record.mutable_ports()->Assign(given.ports.begin(), given.ports.end());
  auto bytes
    = on.launches.emplace_back(make_launch(who, id, given.amount, record))
        .ByteSizeLong();
  on.bytes += bytes;
  backlog_ += bytes;
  context_.table.save_instance(id, placed);
  context_.changed.insert(who.service.id);
  --who.demand.count;
  ++who.demand.processed_offers;
  who.demand.last_used_at = context_.now;
}

v1::Offer::Operation
placement_round::make_launch(contender& who, const std::string& id,
                             const resources& amount,
                             InstanceRecord& record) const {
  const auto& table = context_.table;
  // A list of its own instances has this one too. A daemon app may have too
  // many to list them for each launch.
  if (!who.spec.app().daemon()
      && std::ranges::any_of(who.addresses, [](const auto& entry) {
           return entry.second.is_own;
         }))
    who.addresses = list_addresses(table, who.spec.app());
  auto variables = scheduler_variables(context_, who.spec.app());
  variables.merge(catalog_variables(table.scope, who.addresses));
  auto operation
    = build_launch(who.spec, id, amount, record, std::move(variables));
  add_recovery_data(operation, table, who.spec, record);
  add_files(operation, table.scope, who.spec, record, who.addresses);
  return operation;
}

void placement_round::note_unused(contender& who, const open_offer& open,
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

} // namespace agora::service
