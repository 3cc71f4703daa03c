// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/api/job_outcome.hpp"
#include "actors/frameworks/service/api/app_views.hpp"
#include "actors/frameworks/service/api/project_changes.hpp"
#include "actors/frameworks/service/api/routes/canary_routes.hpp"
#include "actors/frameworks/service/api/routes/route_handlers.hpp"
#include "actors/frameworks/service/api/verdict_judge.hpp"
#include "actors/frameworks/service/codec/app_codec.hpp"
#include "actors/frameworks/service/codec/pod_codec.hpp"
#include "actors/frameworks/service/deployment/pull_handler.hpp"

namespace agora::service {

namespace {

/// What an agent has said of a slow start, such as the progress of a pull.
std::string first_launch_wait(const service_entry& service) {
  for (const auto& [id, one] : service.instances)
    for (const auto& task : one.record.tasks())
      if (task.state() == v1::TASK_STARTING && task.has_waits_for())
        return service.id + ": " + task.waits_for();
  auto pull = explain_pull(service);
  return pull.empty() ? "" : service.id + ": " + pull;
}

json_value deployment_view(const api_call& call, const deployment& which) {
  auto steps = write_steps(call.view.deployments.steps_of(which));
  json_array apps;
  json_array pods;
  for (const auto& step : which.steps)
    for (const auto& id : step)
      (call.table().find(id)->is_pod() ? pods : apps).emplace_back(id);
  auto actions = steps.empty()
                   ? json_array{}
                   : steps.at(which.record.step())["actions"].items();
  for (auto& action : actions)
    if (const auto* app = call.table().find(action["app"].text()))
      action.set("readinessCheckResults", readiness_view(*app));
  return json_object{{"id", which.id},
                     {"version", format_time(which.record.version())},
                     {"affectedApps", std::move(apps)},
                     {"affectedPods", std::move(pods)},
                     {"currentActions", std::move(actions)},
                     {"currentStep", which.record.step() + 1},
                     {"totalSteps", steps.size()},
                     {"steps", steps}};
}

json_value unused_offer_view(const unused_offer& unused) {
  json_array reasons;
  json_array resources;
  if (unused.lacks_role)
    reasons.emplace_back("UnfulfilledRole");
  for (size_t i = 0; i < shortage_names.size(); ++i)
    if (unused.reasons[i])
      reasons.emplace_back(shortage_names.at(i));
  for (size_t i = 0; i < scalar_names.size(); ++i)
    resources.emplace_back(json_object{
      {"name", scalar_names.at(i)},
      {"role", "*"},
      {"scalar", static_cast<double>(unused.offered.at(i)) / 1000}});
  return json_object{{"offer", json_object{{"id", unused.offer_id},
                                           {"agentId", unused.agent_id},
                                           {"hostname", unused.host},
                                           {"resources", std::move(resources)},
                                           {"attributes", json_array{}}}},
                     {"reason", std::move(reasons)},
                     {"timestamp", format_time(unused.at)}};
}

/// Marathon's funnel: each reason counts the offers that passed those before.
json_array reject_summary(const decline_counts& counts, size_t offers) {
  json_array steps;
  auto add = [&](const char* reason, size_t declined) {
    steps.emplace_back(json_object{
      {"reason", reason}, {"declined", declined}, {"processed", offers}});
    offers -= declined;
  };
  add("UnfulfilledRole", counts.role);
  add(shortage_names.front(), counts.shortages.front());
  add("NoCorrespondingReservationFound", counts.reservation);
  // The master does not offer an agent that is being drained.
  add("AgentMaintenance", 0);
  for (size_t i = 1; i < shortage_names.size(); ++i)
    add(shortage_names.at(i), counts.shortages.at(i));
  // Only the master keeps agents with GPUs for those who need them.
  add("DeclinedScarceResources", 0);
  return steps;
}

json_value offer_statistics(const launch_demand& demand) {
  decline_counts last;
  last.reservation = demand.without_reservation.size();
  for (const auto& unused : demand.last_unused)
    last.add(unused.lacks_role, unused.reasons);
  auto processed = demand.processed_offers + demand.declined.reservation;
  json_value view = json_object{
    {"processedOffersCount", processed},
    {"unusedOffersCount", demand.unused_offers + demand.declined.reservation},
    {"rejectSummaryLastOffers",
     reject_summary(last, demand.last_unused.size() + last.reservation)},
    {"rejectSummaryLaunchAttempt", reject_summary(demand.declined, processed)}};
  if (!demand.last_unused.empty())
    view.set("lastUnusedOfferAt", format_time(demand.last_unused.back().at));
  if (demand.last_used_at != 0)
    view.set("lastUsedOfferAt", format_time(demand.last_used_at));
  return view;
}

} // namespace

http_response list_deployments(api_call& call) {
  json_array views;
  for (const auto& [id, which] : call.table().deployments)
    if (has_deployment(project_of(call), which))
      views.push_back(deployment_view(call, which));
  return json_response(std::move(views));
}

http_response cancel_deployment(api_call& call) {
  const auto& id = call.captures.at(0);
  if (!call.table().deployments.contains(id))
    return message_response(404, "DeploymentPlan " + id + " does not exist");
  if (call.flag("dryRun"))
    return message_response(400, "dryRun is not supported here");
  if (call.flag("force")) {
    call.commands.cancel_deployment(id);
    return {202};
  }
  auto outcome = call.commands.roll_back(id, call.found);
  return call.found.errors.empty() ? deployment_response(outcome)
                                   : call.invalid();
}

http_response get_deployment(api_call& call) {
  const auto& id = call.captures.at(0);
  const auto& table = call.table();
  auto sequence = call.view.publisher.sequence();
  verdict_judge judge{call.view, call.epoch};
  if (auto ended = table.ended_deployments.find(id);
      ended != table.ended_deployments.end()) {
    json_value view = json_object{
      {"id", id},
      {"state", DeploymentRecord::Outcome_Name(ended->second.outcome())},
      {"reason", ended->second.reason()},
      {"verdict", judge.of_ended(id, ended->second).as_json()},
      {"catalogSequence", sequence},
      {"appliedSequence",
       std::min(sequence, call.view.balancers.applied_sequence(call.epoch))}};
    if (ended->second.has_failed_job())
      view.set("failedJob", outcome_view(ended->second.failed_job()));
    return json_response(view);
  }
  auto running = table.deployments.find(id);
  if (running == table.deployments.end())
    return not_found("Deployment", id);
  const auto& which = running->second;
  size_t wanted = 0;
  size_t available = 0;
  size_t outdated = 0;
  json_value failing;
  std::string preparing;
  std::string starting;
  json_array canaries;
  for (const auto& step : which.steps) {
    for (const auto& member : step) {
      const auto& service = *table.find(member);
      auto plan = plan_service(final_goal(service), service, call.now());
      wanted += plan.wanted;
      available += plan.available;
      outdated += plan.outdated;
      // The version that a rollback replaces goes on failing for a while.
      const auto* failed = service.find_version(service.failure.version());
      if (failing.is_null() && which.pending.contains(member)
          && (failed == nullptr
              || failed->config() == service.record.target().config())
          && service.failure.at() >= which.record.version())
        failing = member;
      if (preparing.empty())
        preparing = call.view.preparations.explain(service);
      if (starting.empty())
        starting = first_launch_wait(service);
      if (auto canary = canary_view(call, service); !canary.is_null())
        canaries.push_back(std::move(canary));
    }
  }
  auto began = start_of_wait(call, which.record.version());
  if (!began)
    return message_response(400, text_of(began.error()));
  return json_response(json_object{
    {"id", id},
    {"state", "RUNNING"},
    {"verdict", judge.of_running(which, *began).as_json()},
    {"at", format_time(call.now() + 1)},
    {"currentStep", which.record.step() + 1},
    {"totalSteps", which.steps.size()},
    {"wanted", wanted},
    {"available", available},
    {"outdated", outdated},
    {"failing", failing},
    {"preparing", preparing},
    {"starting", starting},
    {"canaries", std::move(canaries)},
    {"waitingFor",
     which.pending.empty() ? json_value{} : *which.pending.begin()}});
}

http_response list_queue(api_call& call) {
  list_response list{"queue"};
  const auto& demands = call.view.launches.demands();
  for (const auto& [key, demand] : demands) {
    // Clients expect one item for each service.
    if ((key.is_old && demands.contains({key.service}))
        || !project_of(call).contains(key.service))
      continue;
    const auto& service = *call.table().find(key.service);
    const auto* wanted
      = key.is_old ? service.old_spec() : call.table().effective_spec(service);
    if (wanted == nullptr)
      continue;
    const auto& spec = *wanted;
    auto left = std::max<timestamp>(demand.delayed_until - call.now(), 0);
    json_value item = json_object{
      {"count", demand.count},
      {"delay", json_object{{"timeLeftSeconds", (left + 999) / 1000},
                            {"overdue", left == 0}}},
      {"since", format_time(demand.since)},
      {"processedOffersSummary", offer_statistics(demand)},
      {spec.has_pod() ? "pod" : "app",
       spec.has_pod() ? write_pod(spec) : write_app(spec)}};
    if (call.parameter("embed") == "lastUnusedOffers")
      item.set("lastUnusedOffers",
               to_json_array(demand.last_unused, unused_offer_view));
    list.add(item);
  }
  return list.finish();
}

http_response reset_delay(api_call& call) {
  if (call.table().target_of(call.id()) == nullptr)
    return message_response(404, "Application " + call.id()
                                   + " not found in tasks queue.");
  call.commands.reset_delay(call.id());
  return {204};
}

} // namespace agora::service
