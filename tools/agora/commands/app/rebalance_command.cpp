// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/rebalance/plan_driver.hpp"
#include "actors/planning/rebalance/rebalance_requests.hpp"
#include "runtime/base/utf8.hpp"
#include "tools/agora/client/planning_access.hpp"
#include "tools/agora/client/planning_client.hpp"
#include "tools/agora/commands/app/app_commands.hpp"
#include "tools/agora/output/table.hpp"

#include <cstdio>
#include <thread>

namespace agora {

namespace {

status await_rebalance(const planning::scheduler_link& scheduler,
                       const std::string& id, service::MovePlans& plans) {
  using namespace std::chrono;
  constexpr milliseconds poll_interval{200};
  constexpr minutes silence_limit{2};
  auto heard = steady_clock::now();
  std::map<std::string, uint32_t> shown;
  for (; std::ranges::any_of(plans.apps(), service::is_open);
       std::this_thread::sleep_for(poll_interval)) {
    auto stored = read_rebalance(scheduler, id);
    if (stored || code_of(stored.error()) == errc::not_found) {
      planning::update_plans(plans, stored ? *stored : service::MovePlans{});
      heard = steady_clock::now();
    } else if (steady_clock::now() - heard >= silence_limit) {
      return fail(errc::timeout,
                  "the rebalance may go on, but its scheduler does not answer: "
                    + text_of(stored.error()));
    }
    for (const auto& plan : plans.apps())
      if (is_open(plan) && plan.starts() > 0
          && std::exchange(shown[plan.id()], plan.done() + 1) <= plan.done())
        std::fprintf(stderr, "agora: %s: move %u of %d\n",
                     printable(plan.id()).c_str(), plan.done() + 1,
                     plan.moves_size());
  }
  return {};
}

/// The stored plans of the moves that the leader has started, and a failed one
/// for each app that it has skipped.
result<service::MovePlans> plans_of(const planning::Rebalance& started,
                                    const planning::scheduler_link& scheduler,
                                    const std::string& id) {
  auto stored = read_rebalance(scheduler, id);
  if (!stored)
    return stored;
  std::set<std::string> moving;
  for (const auto& move : started.moves())
    moving.insert(move.id());
  service::MovePlans plans;
  for (const auto& plan : stored->apps())
    if (moving.contains(plan.id()))
      *plans.add_apps() = plan;
  for (const auto& one : started.skipped())
    if (!moving.contains(one.id())) {
      auto& plan = *plans.add_apps();
      plan.set_id(one.id());
      plan.set_failure(one.reason());
    }
  return plans;
}

struct rebalance_call {
  const tool_settings& tool;
  const app_settings& app;
  cluster_client masters{tool.masters, tool.timeout};
  planning::cluster_access cluster = access_of(tool, masters, app.services);

  /// An app keeps the plan that it has, so a repeat does no harm.
  result<planning::Rebalance> ask_leader(const std::string& id) {
    auto scheduler = name_scheduler(tool, masters, app.services);
    if (!scheduler)
      return scheduler.error();
    planning::RebalanceRequest asked;
    asked.set_id(id);
    asked.set_tenant(scheduler->tenant);
    asked.set_services(scheduler->services);
    asked.set_dry_run(app.dry_run);
    planning::Rebalance planned;
    if (auto bad = plan_at_leader(tool, masters, {"rebalance", asked}, planned))
      return bad;
    return planned;
  }

  result<service::MovePlans> start(const std::string& id) {
    auto started = ask_leader(id);
    return started ? plans_of(*started, cluster.apps, id) : started.error();
  }

  result<service::MovePlans> run(const std::string& id) {
    auto plans = app.cancel ? cancel_rebalance(cluster.apps, id) : start(id);
    auto bad = plans ? await_rebalance(cluster.apps, id, *plans) : status{};
    return bad ? bad : plans;
  }
};

/// Rebalances each app again whose moves did not fit into one plan.
status complete_rebalance(rebalance_call& call, service::MovePlans& plans) {
  constexpr int rounds_limit = 1'000;
  for (auto& plan : *plans.mutable_apps())
    for (int rounds = 0;
         plan.is_partial() && !plan.has_failure() && rounds < rounds_limit;
         ++rounds) {
      auto more = call.run(plan.id());
      if (!more || more->apps().empty())
        return more ? status{} : more.error();
      auto done = plan.done() + more->apps(0).done();
      plan.clear_is_partial();
      plan.MergeFrom(more->apps(0));
      plan.set_done(done);
    }
  return {};
}

result<planning::Rebalance> run_rebalance(rebalance_call& call,
                                          const std::string& id) {
  auto plans = call.run(id);
  if (!plans)
    return plans.error();
  if (call.app.cancel && plans->apps().empty())
    return fail(errc::not_found, id + " is not being rebalanced");
  if (auto bad = call.app.cancel ? status{} : complete_rebalance(call, *plans))
    return bad;
  return planning::describe_rebalance(*plans, id);
}

json_value rebalance_as_json(const planning::Rebalance& all) {
  auto move = [](const planning::Rebalance::Move& one) {
    return json_object{{"id", one.id()},
                       {"instance", one.instance()},
                       {"fromAgent", one.from_agent()},
                       {"fromHost", one.from_host()},
                       {"toAgent", one.to_agent()},
                       {"toHost", one.to_host()},
                       {"state", one.state()}};
  };
  auto skipped = [](const planning::Rebalance::Skipped& one) {
    return json_object{{"id", one.id()}, {"reason", one.reason()}};
  };
  return json_object{{"moves", to_json_array(all.moves(), move)},
                     {"skipped", to_json_array(all.skipped(), skipped)}};
}

std::string rebalance_view(const json_value& answer, const view_style& style) {
  table rows{{{"APP"}, {"FROM"}, {"TO"}, {"STATE"}}};
  for (const auto& move : answer["moves"].items()) {
    auto place = [&](const std::string& side) {
      const auto& agent = move[side + "Agent"].text();
      return move[side + "Host"].text() + " ("
             + agent.substr(agent.rfind('-') + 1) + ")";
    };
    rows.add(
      {move["id"].text(), place("from"), place("to"), move["state"].text()});
  }
  if (rows.empty() && answer["skipped"].items().empty())
    return "No instance can move to a less crowded agent. A drained agent "
           "takes none before `agora reactivate`.\n";
  auto text = rows.empty() ? "No moves.\n" : rows.render(style.colour);
  for (const auto& one : answer["skipped"].items())
    text
      += printable(one["id"].text() + " stays: " + one["reason"].text()) + "\n";
  return text;
}

} // namespace

tool_exit rebalance_apps(const tool_settings& tool, const app_settings& app) {
  if (app.cancel && app.dry_run)
    return report(fail(errc::invalid_config, "--cancel takes no --dry-run"));
  // The scheduler says that a malformed id does not exist.
  auto id = app.id.starts_with('/') ? app.id : "/" + app.id;
  rebalance_call call{tool, app};
  auto found = app.dry_run ? call.ask_leader(id) : run_rebalance(call, id);
  if (!found)
    return report(found.error());
  auto printed = show_answer(tool, rebalance_as_json(*found), rebalance_view);
  return found->state() == planning::Rebalance::FAILED && !app.cancel
           ? tool_exit::failed
           : printed;
}

} // namespace agora
