// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/placement/demand_codec.hpp"
#include "actors/frameworks/service/api/routes/route_handlers.hpp"
#include "actors/frameworks/service/placement/launch_request.hpp"
#include "runtime/base/words.hpp"
#include "runtime/json/json_codec.hpp"

namespace agora::service {

namespace {

json_value move_view(const instance_move& move) {
  const auto* outcome = move.failure.empty() ? "moved" : "abandoned";
  return json_object{{"instance", move.instance},
                     {"agentId", move.agent},
                     {"state", move.has_ended ? outcome : "moving"},
                     {"reason", move.failure}};
}

json_value movable_view(const api_call& call, const service_entry& service) {
  auto demand = kit::demand_of(
    request_for(service.last_spec(), call.view.context, service), service.id);
  for (auto& constraint : *demand.mutable_constraints())
    constraint.clear_peers();
  json_array instances;
  for (const auto& [id, one] : service.instances)
    if (!one.is_unreachable())
      instances.emplace_back(
        json_object{{"instance", id}, {"agentId", one.record.agent_id()}});
  json_value view = json_object{{"id", service.id},
                                {"obstacle", call.view.moves.obstacle(service)},
                                {"placement", *parse_json(to_json(demand))},
                                {"instances", std::move(instances)}};
  if (const auto* last = call.view.moves.last_of(service.id))
    view.set("move", move_view(*last));
  return view;
}

bool names_services(const api_call& call) {
  return call.id() == "/" || call.table().groups.contains(call.id())
         || call.table().target_of(call.id()) != nullptr;
}

/// Of the call's app, or of the apps in its group.
MovePlans stored_plans(const api_call& call) {
  MovePlans all;
  auto add = [&](const service_entry* service) {
    if (service != nullptr && service->record.has_rebalance())
      *all.add_apps() = service->record.rebalance();
  };
  add(call.table().find(call.id()));
  for (const auto& entry : entries_below(call.table().services, call.id()))
    add(&entry.second);
  return all;
}

status validate_plan(const MovePlan& plan, const std::string& group) {
  auto refuse = [&](const std::string& why) {
    return fail(errc::invalid_argument,
                "the plan of " + quoted_excerpt(plan.id()) + " " + why);
  };
  if (plan.id() != group && !plan.id().starts_with(prefix_of(group)))
    return refuse("is not within " + group);
  if (plan.has_planned_at() || plan.has_done() || plan.has_failure()
      || plan.has_is_cancelled() || plan.has_starts()
      || plan.has_on_target_before())
    return refuse("may have only id, moves and is_partial");
  if (plan.ByteSizeLong() > move_plan_bytes_limit)
    return refuse("has over 32 KiB");
  for (const auto& move : plan.moves())
    if (move.instance().empty() || move.to_agent().empty())
      return refuse("has a move without instance or to_agent");
  return {};
}

http_response no_dry_run_of_moves() {
  return message_response(
    400, "a move has no dry run; use `agora rebalance --dry-run`");
}

} // namespace

http_response list_moves(api_call& call) {
  const auto& table = call.table();
  auto id = call.id();
  list_response list{"services"};
  if (table.target_of(id) != nullptr)
    list.add(movable_view(call, *table.find(id)));
  else if (id != "/" && !table.groups.contains(id))
    return explain_missing(call);
  for (const auto& [name, service] : entries_below(table.services, id))
    if (const auto& app = service.last_spec().app();
        app.instances() > 1 && !app.daemon() && !app.has_failover())
      list.add(movable_view(call, service));
  return list.finish();
}

http_response move_instance(api_call& call) {
  constexpr size_t agent_id_bytes_limit = 255;
  auto id = call.id();
  if (call.table().target_of(id) == nullptr)
    return explain_missing(call);
  const auto& instance_id = call.body["instance"].text();
  const auto& agent = call.body["agentId"].text();
  if (call.body.members().size() != 2 || instance_id.empty() || agent.empty()
      || agent.size() > agent_id_bytes_limit)
    return message_response(
      422, "a move has two keys: the ids `instance` and `agentId`");
  if (call.dry_run())
    return no_dry_run_of_moves();
  if (auto bad = call.commands.move_instance(id, instance_id, agent))
    return message_response(409, id + " cannot move: " + text_of(bad));
  return json_response(move_view(*call.view.moves.last_of(id)));
}

http_response get_rebalance(api_call& call) {
  if (!names_services(call))
    return explain_missing(call);
  return {
    200, {{"Content-Type", "application/json"}}, to_json(stored_plans(call))};
}

http_response start_rebalance(api_call& call) {
  if (!names_services(call))
    return explain_missing(call);
  MovePlans asked;
  if (auto bad = from_json(to_json(call.body), asked, {.refuse_unknown = true}))
    return message_response(422, text_of(bad));
  for (const auto& plan : asked.apps())
    if (auto bad = validate_plan(plan, call.id()))
      return message_response(422, text_of(bad));
  if (call.dry_run())
    return no_dry_run_of_moves();
  for (const auto& plan : asked.apps())
    if (call.table().target_of(plan.id()) != nullptr)
      call.commands.start_rebalance(plan);
    else
      call.found.warn(plan.id(), "does not exist, so its plan is dropped");
  return get_rebalance(call);
}

http_response cancel_rebalance(api_call& call) {
  if (call.dry_run())
    return no_dry_run_of_moves();
  auto stored = stored_plans(call);
  for (const auto& plan : stored.apps())
    call.commands.cancel_rebalance(plan.id());
  return get_rebalance(call);
}

} // namespace agora::service
