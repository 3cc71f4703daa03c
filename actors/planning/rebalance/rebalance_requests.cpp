// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/planning/rebalance/rebalance_requests.hpp"

#include "actors/frameworks/service/rebalance/plan_driver.hpp"
#include "actors/planning/rebalance/rebalance_planner.hpp"
#include "runtime/json/json_codec.hpp"

#include <algorithm>

namespace agora::planning {

namespace {

using service::MovePlan;
using service::MovePlans;

result<MovePlans> ask_of_plans(const scheduler_link& scheduler,
                               const char* method, const std::string& id,
                               std::string body = {}) {
  MovePlans stored;
  if (auto bad = scheduler.read(method, "/agora/rebalance" + percent_encode(id),
                                stored, std::move(body)))
    return bad;
  return stored;
}

std::map<std::string, const MovePlan*> plans_by_id(const MovePlans& plans) {
  std::map<std::string, const MovePlan*> found;
  for (const auto& plan : plans.apps())
    found[plan.id()] = &plan;
  return found;
}

result<session::FrameworkSummary> owner_of_apps(const cluster_access& cluster) {
  auto info = cluster.apps.get("/v2/info");
  auto all = info ? list_frameworks(cluster.ask) : info.error();
  if (!all)
    return all.error();
  for (const auto& one : all->frameworks())
    if (one.info().id().value() == (*info)["frameworkId"].text())
      return one;
  return fail(errc::not_found, "the masters do not list the scheduler");
}

/// @param app An item of GET /agora/moves.
std::map<std::string, std::string> agents_by_instance(const json_value& app) {
  std::map<std::string, std::string> agents;
  for (const auto& instance : app["instances"].items())
    agents[instance["instance"].text()] = instance["agentId"].text();
  return agents;
}

/// @param app An item of GET /agora/moves.
status plan_app(rebalance_planner& planner, const json_value& app,
                MovePlan& plan) {
  plan.set_id(app["id"].text());
  if (!app["obstacle"].text().empty()) {
    plan.set_failure(app["obstacle"].text());
    return {};
  }
  v1::Demand demand;
  if (auto bad = from_json(to_json(app["placement"]), demand))
    return bad;
  constexpr size_t moves_limit = 100;
  for (const auto& one :
       planner.plan(demand, agents_by_instance(app), moves_limit + 1)) {
    auto& move = *plan.add_moves();
    move.set_instance(one.instance);
    move.set_from_agent(one.from);
    move.set_from_host(planner.host_of(one.from));
    move.set_to_agent(one.to);
    move.set_to_host(planner.host_of(one.to));
  }
  while (static_cast<size_t>(plan.moves_size()) > moves_limit
         || (!plan.moves().empty()
             && plan.ByteSizeLong() > service::move_plan_bytes_limit)) {
    plan.mutable_moves()->RemoveLast();
    plan.set_is_partial(true);
  }
  return {};
}

const char* state_of_move(const MovePlan& plan, uint32_t index) {
  if (index < plan.done())
    return "moved";
  if (plan.has_failure())
    return "abandoned";
  return index == plan.done() && plan.starts() > 0 ? "moving" : "planned";
}

} // namespace

result<MovePlans> plan_rebalance(const cluster_access& cluster,
                                 const std::string& id) {
  auto listed = cluster.apps.get("/agora/moves" + percent_encode(id));
  auto stored = listed ? read_rebalance(cluster.apps, id) : listed.error();
  session::ToolRequest request;
  request.mutable_get_agents()->set_detailed(true);
  auto agents = stored ? cluster.ask(request) : stored.error();
  auto owner = agents ? owner_of_apps(cluster) : agents.error();
  if (!owner)
    return owner.error();
  rebalance_planner planner{agents->agents(), std::move(*owner)};
  auto running = plans_by_id(*stored);
  MovePlans all;
  for (const auto& app : (*listed)["services"].items())
    if (const auto* plan = running[app["id"].text()];
        plan != nullptr && is_open(*plan))
      *all.add_apps() = *plan;
    else if (auto bad = plan_app(planner, app, *all.add_apps()))
      return bad;
    else if (auto late = cluster.check_deadline())
      return late;
  return all;
}

status start_rebalance(const scheduler_link& scheduler, const std::string& id,
                       MovePlans& plans) {
  MovePlans fresh;
  for (const auto& plan : plans.apps())
    if (!plan.has_planned_at())
      (*fresh.add_apps() = plan).clear_failure();
  auto stored = ask_of_plans(scheduler, "POST", id, to_json(fresh));
  if (!stored)
    return stored.error();
  update_plans(plans, *stored);
  return {};
}

result<MovePlans> read_rebalance(const scheduler_link& scheduler,
                                 const std::string& id) {
  return ask_of_plans(scheduler, "GET", id);
}

result<MovePlans> cancel_rebalance(const scheduler_link& scheduler,
                                   const std::string& id) {
  return ask_of_plans(scheduler, "DELETE", id);
}

void update_plans(MovePlans& plans, const MovePlans& stored) {
  auto known = plans_by_id(stored);
  for (auto& plan : *plans.mutable_apps()) {
    const auto* own = known[plan.id()];
    if (!is_open(plan))
      continue;
    if (own != nullptr
        && (!plan.has_planned_at() || own->planned_at() == plan.planned_at()))
      plan = *own;
    else
      plan.set_failure("it was deleted, or a later rebalance has replaced "
                       "its plan");
  }
}

Rebalance describe_rebalance(const MovePlans& plans, const std::string& id) {
  Rebalance out;
  auto runs = false;
  auto has_failed = false;
  for (const auto& plan : plans.apps()) {
    uint32_t index = 0;
    for (const auto& one : plan.moves()) {
      auto& move = *out.add_moves();
      move.set_id(plan.id());
      move.set_instance(one.instance());
      move.set_from_agent(one.from_agent());
      move.set_from_host(one.from_host());
      move.set_to_agent(one.to_agent());
      move.set_to_host(one.to_host());
      move.set_state(state_of_move(plan, index++));
    }
    runs = runs || is_open(plan);
    has_failed
      = has_failed
        || (plan.has_failure() && (!plan.moves().empty() || plan.id() == id));
    if (!plan.has_failure() && !plan.is_partial())
      continue;
    auto& skipped = *out.add_skipped();
    skipped.set_id(plan.id());
    skipped.set_reason(plan.has_failure()
                         ? plan.failure()
                         : "it needs more moves than one plan holds; "
                           "rebalance it again");
  }
  out.set_state(runs         ? Rebalance::RUNNING
                : has_failed ? Rebalance::FAILED
                             : Rebalance::DONE);
  return out;
}

} // namespace agora::planning
