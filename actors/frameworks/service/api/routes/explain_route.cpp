// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/api/job_outcome.hpp"
#include "actors/frameworks/definition/shared_volumes.hpp"
#include "actors/frameworks/service/api/health_judge.hpp"
#include "actors/frameworks/service/api/release_views.hpp"
#include "actors/frameworks/service/api/routes/canary_routes.hpp"
#include "actors/frameworks/service/api/routes/instance_reasons.hpp"
#include "actors/frameworks/service/api/routes/owner_routes.hpp"
#include "actors/frameworks/service/api/routes/primary_lines.hpp"
#include "actors/frameworks/service/api/routes/route_handlers.hpp"
#include "actors/frameworks/service/api/routes/size_routes.hpp"
#include "actors/frameworks/service/api/routes/usage_routes.hpp"
#include "actors/frameworks/service/codec/app_validator.hpp"
#include "actors/frameworks/service/deployment/crash_watch.hpp"
#include "actors/frameworks/service/deployment/pull_handler.hpp"
#include "actors/frameworks/service/model/residency.hpp"
#include "actors/frameworks/service/placement/spec_needs.hpp"
#include "actors/frameworks/service/state/network_membership.hpp"
#include "actors/frameworks/service/state/orphans.hpp"
#include "actors/frameworks/service/state/predecessor.hpp"
#include "actors/frameworks/service/state/restart_rules.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/codes.hpp"

#include <algorithm>

namespace agora::service {

namespace {

std::string counted(size_t count, const std::string& thing) {
  return std::to_string(count) + " " + thing + (count == 1 ? "" : "s");
}

json_array offer_reasons(const Spec& spec, const unused_offer& unused) {
  const auto& app = spec.app();
  std::vector<std::string> constraints;
  for (const auto& one : app.constraints())
    constraints.push_back(describe_constraint(one));
  auto reasons
    = kit::explain_unused(unused, constraints, "app", app.require_ports());
  return json_array(reasons.begin(), reasons.end());
}

void explain_images(const Spec& spec, json_array& lines) {
  for (const auto& entry : spec.pinned_images())
    if (entry.second.has_digest())
      lines.emplace_back("It runs " + entry.first + " at "
                         + entry.second.digest()
                         + "; `--pull` takes the tag anew.");
}

void explain_deployment(const service_entry& service, const deployment& lock,
                        json_array& lines) {
  auto text = "Deployment " + lock.id + " is at step "
              + std::to_string(lock.record.step() + 1) + " of "
              + std::to_string(lock.steps.size());
  if (!lock.pending.empty() && !lock.pending.contains(service.id))
    text += ", and waits for " + *lock.pending.begin()
            + (lock.pending.size() > 1
                 ? " and " + std::to_string(lock.pending.size() - 1) + " more"
                 : "");
  lines.emplace_back(text + ".");
  if (lock.record.has_deadline())
    lines.emplace_back("It is rolled back at "
                       + format_time(lock.record.deadline()) + ".");
}

void explain_preparation(const api_call& call, const service_entry& service,
                         json_array& lines) {
  if (auto why = call.view.preparations.explain_backups(service.id);
      !why.empty())
    lines.emplace_back("It is not backed up: " + why + ".");
  if (auto wait = call.view.preparations.explain(service); !wait.empty())
    lines.emplace_back("The new version does not start yet: " + wait + ".");
}

void explain_withdrawal(const api_call& call, const service_entry& service,
                        json_array& lines) {
  if (service.record.has_failed_job()
      && call.view.preparations.explain(service).empty())
    lines.emplace_back("A release was withdrawn: "
                       + outcome_message(service.record.failed_job()) + ".");
}

void explain_reservations(const api_call& call, const service_entry& service,
                          json_array& lines) {
  constexpr size_t listed_limit = 20;
  size_t listed = 0;
  if (auto problem = call.view.unkept.readings().problem_of(service);
      !problem.empty())
    lines.emplace_back("Warning: " + problem + ". " + unkept_table::remedy);
  const auto* target = service.target();
  if (const auto* last = target != nullptr
                           ? binding_predecessor(call.table(), service, *target)
                           : nullptr)
    lines.emplace_back("It starts only on " + last->host()
                       + ", which retains the data in its image's VOLUME. With "
                         "`discardVolumes: true` it starts empty anywhere.");
  if (const auto* growth = call.view.reservations.growth_of(service.id))
    lines.emplace_back("It waits, because " + growth->text() + ".");
  for (const auto& id : call.table().reservations_of(service.id)) {
    const auto& record = call.table().reservations.at(id);
    if ((service.instances.contains(record.instance()) && !record.awaits_data())
        || ++listed > listed_limit)
      continue;
    if (auto line = explain_data(call, service, id); !line.empty()) {
      lines.emplace_back(line);
      continue;
    }
    // During a backoff, no offer is waited for.
    if (record.state() == ReservationRecord::ACTIVE
        && call.view.delayed_until(service) > call.now())
      continue;
    const auto* what
      = record.state() == ReservationRecord::ACTIVE
          ? (call.view.reservations.lacks_volumes(id)
               ? "has lost a volume; `agora app wipe` starts it anew"
               : "waits until that agent is offered with room for it")
        : record.state() == ReservationRecord::SUSPENDED
          ? "keeps its volumes for a scale-up"
          : "is released when its agent is offered";
    const auto& host = record.place().hostname();
    lines.emplace_back(
      "Reservation " + id + " on agent " + record.place().agent_id().value()
      + (host.empty() ? " " : " (" + host + ") ") + what + ".");
  }
  if (listed > listed_limit)
    lines.emplace_back(counted(listed - listed_limit, "more reservation")
                       + " without an instance.");
}

void explain_child(const api_call& call, const std::string& id,
                   json_array& lines) {
  auto child = call.table().children.find(id);
  if (child == call.table().children.end())
    return;
  if (!call.view.frameworks.is_current())
    lines.emplace_back(
      "Waiting for the master to list the managed frameworks.");
  if (!child->second.refusal.empty())
    lines.emplace_back(
      "The master refuses its definition: " + child->second.refusal + ".");
  if (!child->second.status && child->second.record.has_ended_version())
    lines.emplace_back("Its framework has ended; the definition is deleted "
                       "when the scheduler has exited.");
}

/// @returns whether launches wait for another app.
bool explain_addresses(const service_table& table, const App& app,
                       json_array& lines) {
  auto lists = list_addresses(table, app);
  for (const auto& [name, list] : lists)
    if (!list.obstacle.empty())
      lines.emplace_back("The addresses in " + name
                         + " are not complete: " + list.obstacle + ".");
  return blocks_launch(lists);
}

void explain_daemon(const api_call& call, const service_entry& service,
                    json_array& lines) {
  constexpr size_t listed_limit = 20;
  if (!service.agents) {
    lines.emplace_back("Waiting for the master to list the agents.");
    return;
  }
  if (service.agents->matching.empty())
    lines.emplace_back("No agent passes its constraints.");
  size_t listed = 0;
  for (const auto& agent : service.vacant_agents())
    if (++listed <= listed_limit)
      lines.emplace_back("Agent " + agent + " ("
                         + call.view.agents.host_of(agent)
                         + ") has no instance.");
  listed = 0;
  for (const auto& [agent, why] : service.agents->unable)
    if (++listed <= listed_limit)
      lines.emplace_back(std::string{"Agent "}
                           .append(agent)
                           .append(" (")
                           .append(call.view.agents.host_of(agent))
                           .append(") ")
                           .append(why)
                         + ".");
}

/// The task whose output most likely says what is wrong: one that runs and is
/// not available, or else the one that failed last. Empty if all is well.
std::string suspect_task(const service_entry& service,
                         const rollout_plan& plan) {
  if (plan.converged || (service.has_canary() && plan.available == plan.wanted))
    return is_unprepared(service.record.target())
             ? ""
             : service.record.failed_job().task();
  const auto& failure = service.failure;
  // While instances keep failing, the newest has not said why yet.
  if (!failure.task_id().empty() && service.target() != nullptr
      && failure.version() >= service.target()->configured_at()
      && std::ranges::none_of(service.instances, [&](const auto& entry) {
           return entry.second.record.tasks(0).first_success() > failure.at();
         }))
    return failure.task_id();
  for (const auto& [id, which] : service.instances)
    if (which.is_running() && !which.record.stopping()
        && (!which.is_available() || which.record.awaits_answer()))
      return task_id_of(id, which.record.tasks(0));
  return failure.task_id();
}

void explain_old_version(const api_call& call, const service_entry& service,
                         json_array& lines) {
  auto now = call.now();
  auto goal = goal_of(call.table(), service, now);
  if (goal.old() == nullptr)
    return;
  const auto& [spec, count, delayed_until] = *goal.old();
  auto name = "The old version " + format_time(spec->version());
  if (count > 0)
    lines.emplace_back(name + " is kept at " + counted(count, "instance")
                       + (goal.canary_percent
                            ? " until the canary is promoted."
                            : " until new ones are available."));
  if (routed_spec(call.table(), service) == spec
      && !call.table().balancers.empty())
    lines.emplace_back(
      "Balancers use the old version's labels and ports until it is replaced.");
  const auto& demands = call.view.launches.demands();
  if (auto demand = demands.find({service.id, true}); demand != demands.end())
    lines.emplace_back(
      name + " waits to launch " + counted(demand->second.count, "instance")
      + ": "
      + (delayed_until > now
           ? "backing off after a failure."
           : counted(demand->second.unused_offers, "offer") + " did not fit."));
}

void explain_launches(const api_call& call, const service_entry& service,
                      const launch_demand& demand, bool lacks_addresses,
                      json_array& lines) {
  auto left = call.view.delayed_until(service) - call.now();
  auto text = "Waiting to launch " + counted(demand.count, "instance") + ": ";
  if (lacks_addresses)
    lines.emplace_back(text + "it needs those addresses.");
  else if (left > 0)
    lines.emplace_back(text + "backing off for "
                       + std::to_string((left + 999) / 1000)
                       + " s more after a failure.");
  else if (demand.last_unused.empty())
    lines.emplace_back(
      text
      + "no agent that it can use has been on offer; `agora explain framework "
      + call.node.name + "` says why.");
  else
    lines.emplace_back(text + counted(demand.unused_offers, "offer")
                       + " did not fit.");
}

} // namespace

http_response explain_service(api_call& call) {
  const auto* service = call.table().find(call.id());
  if (service == nullptr)
    return explain_missing(call);
  const auto* spec = call.table().effective_spec(*service);
  auto plan = call.view.plan_of(*service);
  json_array lines;
  json_array agents;
  if (call.view.orphans.is_recovering())
    lines.emplace_back(std::string{recovering_text} + ".");
  if (auto hold = call.view.adoptions.explain(*service); !hold.empty())
    lines.emplace_back(std::move(hold));
  if (const auto* lock = call.table().lock_of(*service))
    explain_deployment(*service, *lock, lines);
  explain_preparation(call, *service, lines);
  explain_canary(call, *service, lines);
  explain_size(*service, lines);
  if (const auto* failed = standing_failure(
        call.view, service->id.substr(0, service->id.find('/', 1)));
      failed != nullptr && failed->apps().contains(service->id))
    lines.emplace_back("Release " + std::to_string(failed->number())
                       + " of its project has failed: " + failed->failure());
  explain_primary(call.table(), *service, lines);
  std::map<std::string, size_t> waiting;
  // Those that go for another reason than an upgrade.
  size_t stopping = 0;
  const answer_judge answers{call.view.context, call.view.balancers, *service};
  for (const auto& [id, which] : service->instances) {
    if (auto problem = answers.problem_of(id, which))
      ++waiting[problem->text];
    stopping += which.record.stopping() || which.leaving ? 1 : 0;
    if (auto reason = waiting_reason(call, *service, id, which);
        !reason.empty())
      ++waiting[reason];
  }
  for (const auto& [reason, count] : waiting)
    lines.emplace_back(counted(count, "instance") + ": " + reason + ".");
  if (auto pull = explain_pull(*service); !pull.empty())
    lines.emplace_back("The new version is " + pull + ".");
  else if (is_kept_for_pull(*service))
    lines.emplace_back("The old instance runs until the new image is pulled. "
                       "Nothing replaces it if it ends, so correct the release "
                       "or run `agora app rollback "
                       + service->id + "`.");
  else if (spec != nullptr && plan.outdated > stopping)
    lines.emplace_back(
      counted(plan.outdated - stopping, "old instance")
      + (spec->app().numbered()
           ? ": replaced one at a time, while all others are available."
           : ": kept for minimumHealthCapacity until new ones are available."));
  if (call.table().lock_of(*service) == nullptr && spec != nullptr
      && !spec->app().daemon() && !service->has_canary()
      && std::ranges::any_of(service->instances, [&](const auto& entry) {
           return entry.second.record.config() != spec->config();
         }))
    lines.emplace_back("A cancelled deployment has left instances of an older "
                       "version; deploy the app again to replace them.");
  auto lacks_addresses
    = spec != nullptr && explain_addresses(call.table(), spec->app(), lines);
  if (spec != nullptr && spec->app().daemon() && spec->app().instances() > 0)
    explain_daemon(call, *service, lines);
  const auto& demands = call.view.launches.demands();
  auto demand = demands.find({service->id});
  if (spec != nullptr && demand != demands.end()) {
    explain_launches(call, *service, demand->second, lacks_addresses, lines);
    if (auto state = call.view.launches.explain(demand->first); !state.empty())
      lines.emplace_back("Room: " + state + ".");
    if (const auto& roles = spec->app().accepted_resource_roles();
        !roles.empty() && !demand->second.last_unused.empty())
      lines.emplace_back(
        "Only resources of its acceptedResourceRoles count as offered: "
        + to_json(json_array(roles.begin(), roles.end())) + ".");
    for (const auto& unused : demand->second.last_unused)
      agents.emplace_back(
        json_object{{"agentId", unused.agent_id},
                    {"host", unused.host},
                    {"reasons", offer_reasons(*spec, unused)}});
  }
  if (spec != nullptr)
    explain_images(*spec, lines);
  auto health = health_judge{call.view}.health_of(*service);
  if (health.code == codes::ended || health.code == codes::not_restarted
      || health.code == codes::uses_copies
      || !awaited_start(call.table(), *service).empty())
    lines.emplace_back("By its dockerRules: " + health.reason + ".");
  explain_old_version(call, *service, lines);
  explain_autoscaling(call, *service, lines);
  explain_reservations(call, *service, lines);
  explain_child(call, service->id, lines);
  explain_owner(call, *service, lines);
  // Clients print the suspect's output next, so its failure is the last line.
  auto suspect = suspect_task(*service, plan);
  auto is_withdrawal_suspect = suspect == service->record.failed_job().task();
  if (!is_withdrawal_suspect)
    explain_withdrawal(call, *service, lines);
  if (const auto& failure = service->failure; failure.has_task_id())
    lines.emplace_back("Last failure, at " + format_time(failure.at()) + " on "
                       + failure.host() + ": " + failure.message());
  if (const auto& failure = service->failure; failure.has_preempted_at())
    lines.emplace_back("Last preemption, at "
                       + format_time(failure.preempted_at()) + ": "
                       + failure.preemption());
  if (cause_of(service->failure).kind() == v1::TaskCause::PORT_TAKEN)
    lines.emplace_back("If that process listens for the app, as with `docker "
                       "run -p`, set the label AGORA_SHARED_PORTS=true.");
  for (auto& line : balancer_key_lines(service->last_spec().app()))
    lines.push_back(std::move(line));
  for (auto& line : balancer_findings(call.table(), service->id))
    lines.push_back(std::move(line));
  if (is_withdrawal_suspect)
    explain_withdrawal(call, *service, lines);
  auto summary
    = std::to_string(plan.available) + " of "
      + counted(service->agents ? plan.wanted
                                : service->record.target().app().instances(),
                "instance")
      + " available"
      + (service->old_spec() != nullptr ? " in the new version." : ".");
  if (service->has_canary())
    summary = std::to_string(plan.available) + " of "
              + counted(plan.wanted, "canary instance") + " available.";
  if (service->record.has_asleep_since())
    summary = "Asleep until the next request.";
  if (auto orphans = count_orphans(*service); orphans > 0)
    summary = counted(service->instances.size(), "instance") + ", including "
              + counted(orphans, "orphan") + ".";
  return json_response(json_object{
    {"id", service->id},
    {"summary", summary},
    {"health", health.as_json()},
    {"role", demand != demands.end() ? demand->second.role
             : spec != nullptr       ? spec->app().role()
                                     : "*"},
    {"frameworkId", call.view.context.framework_id},
    {"waitsForOffers", demand != demands.end() && !lacks_addresses
                         && spec != nullptr && !spec->app().preemptible()
                         && call.view.delayed_until(*service) <= call.now()},
    {"volumes", spec != nullptr ? to_json_array(shared_volumes_of(spec->app()))
                                : json_array{}},
    {"resident", is_resident(service->last_spec().app())},
    {"suspectTask", suspect},
    {"reasons", std::move(lines)},
    {"agents", std::move(agents)}});
}

} // namespace agora::service
