// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/placement/placement_round.hpp"

#include "actors/frameworks/definition/cluster_keys.hpp"
#include "actors/frameworks/definition/docker_rules.hpp"
#include "actors/frameworks/definition/task_network.hpp"
#include "actors/frameworks/kit/placement/offer_round.hpp"
#include "actors/frameworks/kit/placement/task_template.hpp"
#include "actors/frameworks/service/codec/framework_codec.hpp"
#include "actors/frameworks/service/configuration/instance_files.hpp"
#include "actors/frameworks/service/model/residency.hpp"
#include "actors/frameworks/service/placement/reservation_planner.hpp"
#include "actors/frameworks/service/placement/spec_needs.hpp"
#include "actors/frameworks/service/placement/task_builder.hpp"
#include "actors/frameworks/service/state/lost_data.hpp"
#include "actors/frameworks/service/state/orphans.hpp"
#include "actors/frameworks/service/state/predecessor.hpp"
#include "actors/frameworks/service/state/restart_rules.hpp"
#include "actors/scheduler/managed_scheduler.hpp"
#include "runtime/contract/sent_files.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resources_codec.hpp"

#include <algorithm>

namespace agora::service {

namespace {

/// Empty for an app.
task_variables scheduler_variables(const service_context& context,
                                   const App& app) {
  const auto* child = child_of(context.table, app.id());
  if (child == nullptr)
    return {};
  task_variables made{{managed_id_variable, child->framework_id().value()},
                      {managed_role_variable, app.role()},
                      {managed_path_variable, child->lineage().path()},
                      {managed_masters_variable, context.masters()}};
  if (app.has_tenant())
    made["AGORA_SERVICE_PORTS"] = service_ports_text(service_ports_of(app));
  if (const auto& network = context.table.scope.default_network;
      app.has_tenant() && !network.empty())
    made["AGORA_DEFAULT_NETWORK"] = network;
  if (const auto& users = context.table.scope.allowed_users; !users.empty())
    made["AGORA_ALLOW_USER"] = users;
  return made;
}

/// With the agent's unusable disks, which may be the ones that are missed.
std::string disk_shortage(const kit::open_offer& open,
                          const kit::task_needs& needs) {
  auto text = kit::explain_disks(open.balance.usable(needs), needs.volumes);
  for (const auto& [feature, why] : open.offer->features().missing())
    if (!text.empty() && feature.starts_with("disk /"))
      text.append("; ").append(feature).append(" is unusable: ").append(why);
  return text;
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

/// The reservation's ports, for those of `app` that take a host port.
std::vector<uint32_t> kept_host_ports(const App& app,
                                      const ReservationRecord& record) {
  std::vector<uint32_t> kept;
  for (int i = 0; i < record.ports_size(); ++i)
    if (i >= app.port_definitions_size() || takes_host_port(app, i))
      kept.push_back(record.ports(i));
  return kept;
}

/// Makes a preemption wait until the balancers have drained the instance.
void ask_for_drain(v1::Offer::Operation& launch, timestamp timeout) {
  for (auto& task : kit::tasks_of(launch))
    task.mutable_preemptible()->mutable_drain()->set_nanoseconds(timeout
                                                                 * 1'000'000);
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

placement_round::placement_round(service_context& context,
                                 const v1::scheduler::Event::Offers& batch)
  : context_(context), backlog_(context.commits.bytes()) {
  for (const auto& offer : batch.offers())
    own.push_back(own_reservations(offers.emplace_back(offer)));
}

bool placement_round::is_full() const {
  return backlog_ >= kit::launch_backlog_bytes;
}

bool placement_round::has_left(const std::string& role,
                               const kit::scalar_amounts& amounts) {
  auto& denied = too_large_[role];
  if (denied.contains(amounts))
    return false;
  for (const auto& open : offers)
    if (!open.offer->has_demand()
        && open.offer->allocation_info().role() == role
        && std::ranges::equal(open.balance.scalars({}), amounts,
                              std::greater_equal{}))
      return true;
  denied.insert(amounts);
  return false;
}

bool placement_round::place_one(contender& who) {
  const auto& app = who.spec.app();
  for (size_t i = 0; i < offers.size() && !who.idle.empty(); ++i)
    if (try_return(who, i))
      return true;
  kit::placement_plan plan;
  if (is_resident(app) ? who.room > 0 : !app.numbered() || !who.numbers.empty())
    plan = who.planner.plan(1, context_.random);
  else
    plan.refusals = who.planner.refusals();
  plan.apply(offers);
  for (auto& placed : plan.placements)
    launch_new(who, placed);
  for (const auto& refused : plan.refusals)
    note_unused(who, refused);
  if (who.planner.request().avoided_agents.empty())
    who.service.avoided = {};
  who.is_deferred = plan.is_deferred;
  return !plan.placements.empty();
}

bool placement_round::try_return(contender& who, size_t offer) {
  auto& on = offers[offer];
  const auto& request = who.planner.request();
  if (!who.planner.wants(*on.offer) || !on.has_room_for(request.needs)
      || !request.features.unmet_by(on.offer->features()).empty())
    return false;
  for (auto idle = who.idle.begin(); idle != who.idle.end(); ++idle) {
    auto parts = own[offer].find(*idle);
    if (parts == own[offer].end())
      continue;
    auto record = context_.table.reservations.at(*idle);
    if (const auto* last = who.service.find_config(record.config()))
      follow_port_names(last->app(), who.spec.app(), record);
    kit::placement placed{request.new_id(), offer, {}, {parts->second, {}}};
    placed.given.ports = kept_host_ports(who.spec.app(), record);
    if (auto operations
        = plan_return(who.spec, *idle, record, on, placed, context_.random)) {
      placed.place = who.planner.count_at(*on.offer);
      launch_resident(who, placed, *idle, std::move(*operations));
      who.idle.erase(idle);
      return true;
    }
  }
  return false;
}

void placement_round::launch_new(contender& who, kit::placement& placed) {
  auto& record = who.service.instances[placed.id].record;
  if (who.spec.app().numbered())
    record.set_number(who.numbers.extract(who.numbers.begin()).value());
  if (!is_resident(who.spec.app()))
    return launch(who, placed);
  --who.room;
  auto& reserved = context_.table.reservations[placed.id];
  reserved.set_created_at(context_.now);
  // A release that adds a volume may be waiting for its turn.
  if (auto count = who.spec.app().container().volumes_size();
      count < who.service.last_spec().app().container().volumes_size())
    reserved.set_used_volumes(count);
  if (record.has_number())
    reserved.set_number(record.number());
  auto operations
    = plan_new_reservation(who.spec, *offers[placed.offer].offer, placed);
  context_.commits.atomically([&] {
    take_over_loss(context_.table, who.service, reserved);
    launch_resident(who, placed, placed.id, std::move(operations));
  });
}

void placement_round::launch_resident(
  contender& who, const kit::placement& placed, const std::string& reservation,
  std::vector<v1::Offer::Operation> operations) {
  const auto& id = placed.id;
  auto& on = offers[placed.offer];
  auto& record = context_.table.reservations.at(reservation);
  record.set_role(who.spec.app().role());
  record.set_instance(id);
  record.set_config(who.spec.config());
  *record.mutable_ports()
    = spread_host_ports(who.spec.app(), placed.given.ports);
  set_place(record, *on.offer);
  *(operations.empty() ? record.mutable_resources() : record.mutable_planned())
    = resources_to_wire(placed.given.amount);
  context_.table.save_reservation(reservation);
  who.service.instances[id].record.set_reservation(reservation);
  if (record.has_number())
    who.service.instances[id].record.set_number(record.number());
  on.add_operations(std::move(operations));
  launch(who, placed);
  if (record.restoring() || record.expects_data() || record.awaits_data())
    require_volume_data(on.operations.back(), who.spec.app(), reservation,
                        record);
}

void placement_round::launch(contender& who, const kit::placement& placed) {
  auto& on = offers[placed.offer];
  auto& made = who.service.instances[placed.id];
  auto& record = made.record;
  set_place(record, placed.place);
  record.set_host(on.offer->hostname());
  // An unset port is looked up and stored later. A master that reports features
  // leaves the URL out only for an agent that has no port.
  if (on.offer->has_url() || on.offer->has_features())
    record.set_agent_port(on.offer->url().address().port());
  record.set_version(who.spec.version());
  record.set_config(who.spec.config());
  record.set_staged_at(context_.now);
  if (who.spec.app().has_docker_rules())
    record.set_container(choose_container(who.service, record));
  if ((who.service.copies.are_mounted || who.service.copies.replace_lost
       || who.service.copies.is_behind_upload)
      && &who.spec == who.service.copies.relaxed.get())
    record.set_uses_copies(true);
  // An app that has stopped for this launch must not wait for an upgrade.
  if (on.offer->features().missing().contains(sent_files::feature)
      && has_withdrawn_uploads(who.spec.app()))
    record.set_keeps_later_files(true);
  if (who.trial > 0)
    record.set_trial(who.trial);
  if (who.awaits_answer)
    record.set_awaits_answer(true);
  if (is_framework(who.spec.app()))
    record.set_unsubscribed(true);
  *record.mutable_ports()
    = spread_host_ports(who.spec.app(), placed.given.ports);
  backlog_ += on.add_launch(make_launch(who, placed, record));
  context_.table.save_instance(placed.id, made);
  context_.changed.insert(who.service.id);
  --who.demand.count;
  ++who.demand.processed_offers;
  who.demand.last_used_at = context_.now;
}

v1::Offer::Operation
placement_round::make_launch(contender& who, const kit::placement& placed,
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
  auto operation = build_launch(who.spec, placed.id, placed.given.amount,
                                record, std::move(variables));
  for (auto& task : kit::tasks_of(operation))
    add_image_volumes(task, who.service, who.spec, record);
  if (who.spec.app().preemptible()
      && (!record.ports().empty() || is_on_cluster_network(who.spec.app())))
    ask_for_drain(operation, context_.drain_timeout);
  // A restore must recover the definition as it is stored.
  add_recovery_data(operation, table,
                    &who.spec == who.service.copies.relaxed.get()
                      ? *table.effective_spec(who.service)
                      : who.spec,
                    record);
  add_files(operation, table.scope, who.spec, record, who.addresses);
  return operation;
}

void placement_round::note_unused(contender& who, kit::refusal refused) const {
  const auto& offer = *offers[refused.offer].offer;
  const auto& balance = offers[refused.offer].balance;
  const auto& needs = who.planner.request().needs;
  auto needed = needs.total();
  auto& demand = who.demand;
  if (is_resident(who.spec.app()) && who.room == 0) {
    // Only a reservation here that cannot be resized says anything.
    const auto& reserved = own[refused.offer];
    auto here = std::ranges::find_if(who.idle, [&](const std::string& id) {
      return reserved.contains(id);
    });
    if (here == who.idle.end()) {
      ++demand.declined.reservation;
      if (demand.without_reservation.size() < kit::unused_offers_kept)
        demand.without_reservation.insert(offer.agent_id().value());
      return;
    }
    for (size_t i = 0; i < needed.size(); ++i)
      needed.at(i) -= without_sources(reserved.at(*here))
                        .scalar(scalar_names.at(i))
                        .milli();
    refused
      = {refused.offer,
         balance.missing({needed, needs.ports, {}, needs.accepted_roles})};
  }
  auto unused = kit::make_unused_offer(offers[refused.offer], refused,
                                       who.planner.request(), context_.now);
  unused.needed = needed;
  demand.without_reservation.erase(offer.agent_id().value());
  ++demand.processed_offers;
  ++demand.unused_offers;
  demand.declined.add(unused.lacks_role, unused.reasons);
  if (refused.offer >= kit::unused_offers_kept || unused.reasons.none())
    return;
  if (who.room > 0)
    unused.disks = disk_shortage(offers[refused.offer], needs);
  kit::remember_unused(demand.last_unused, std::move(unused));
}

} // namespace agora::service
