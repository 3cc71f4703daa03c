// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/placement/attempt_launch.hpp"

#include "actors/frameworks/definition/launch/task_needs.hpp"
#include "actors/frameworks/job/model/attempt_builder.hpp"
#include "actors/frameworks/job/planning/backup_runs.hpp"
#include "actors/frameworks/job/runs/backup_jobs.hpp"
#include "actors/frameworks/job/runs/run_lifecycle.hpp"
#include "actors/frameworks/job/state/index_set.hpp"
#include "actors/frameworks/job/state/run_id.hpp"
#include "actors/frameworks/job/state/workflow_queries.hpp"
#include "actors/frameworks/kit/placement/peer_constraints.hpp"
#include "actors/scheduler/scheduler_calls.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "runtime/validation/volume_work.hpp"

#include <algorithm>
#include <utility>

namespace agora::jobs {

namespace {

void aim_at_data(kit::placement_request& request,
                 const service::BackupJob& job) {
  request.features.features.insert(backups_feature);
  // The agent need not know the users of an image.
  if (job.work().app_has_image())
    request.features.users.clear();
  // The data may be in any region.
  request.constraints = kit::constraint_matcher{};
  if (job.has_agent())
    request.only_agents = std::set{job.agent()};
  else
    request.needs.shared_volumes.assign(job.named_volumes().begin(),
                                        job.named_volumes().end());
}

/// The request without what depends on other runs.
kit::placement_request own_request(const job_context& context, const Job& job,
                                   const active_run& run) {
  auto request = placement_request_of(job, context.home_region);
  if (job.task().has_backup())
    aim_at_data(request, backup_launch(context, run.record));
  request.features.wrong_architectures = run.wrong_architectures;
  request.is_packed = std::ranges::count(job.task().constraints(),
                                         service::Constraint::GROUP_BY,
                                         &service::Constraint::operator_)
                      == 0;
  for (const auto& [at, index] : run.retries) {
    const auto& attempt = run.attempts.at(index);
    // If this agent is offered it has returned, and an update is on the way.
    if (!attempt.has_ended_at())
      request.ignored_agents.insert(attempt.agent_id());
    // Packing would send each retry back to an agent that may be broken.
    if (attempt.failures() > 0)
      request.is_packed = false;
  }
  return request;
}

template <class List>
void add_to_key(std::string& key, const List& items) {
  for (const auto& item : items) {
    if constexpr (std::is_integral_v<std::decay_t<decltype(item)>>)
      key += std::to_string(item);
    else
      key += item;
    key += '\0';
  }
  key += '\1';
}

Attempt next_attempt(job_context& context, const active_run& run,
                     uint32_t index, const v1::Offer& offer) {
  Attempt attempt;
  attempt.set_task_id(make_task_id({run.record.id(), index, context.generation},
                                   context.random()));
  attempt.set_index(index);
  attempt.set_number(1);
  attempt.set_agent_id(offer.agent_id().value());
  attempt.set_host(offer.hostname());
  attempt.set_launched_at(context.now);
  if (auto last = run.attempts.find(index); last != run.attempts.end()) {
    attempt.set_number(last->second.number() + 1);
    attempt.set_failures(last->second.failures());
    attempt.set_losses(last->second.losses());
  }
  return attempt;
}

std::string recovery_data_of(const Run& run, const Attempt& attempt) {
  RecoveryData data;
  auto& head = *data.mutable_run();
  head.set_id(run.id());
  head.set_job(run.job());
  head.set_workflow(run.workflow());
  head.set_trigger(run.trigger());
  head.set_planned_at(run.planned_at());
  head.set_created_at(run.created_at());
  head.set_arguments(run.arguments());
  *head.mutable_parameters() = run.parameters();
  *head.mutable_defaults() = run.defaults();
  *head.mutable_inputs() = run.inputs();
  if (run.has_count())
    head.set_count(run.count());
  if (run.has_backfill())
    head.set_backfill(run.backfill());
  *data.mutable_attempt() = attempt;
  return data.SerializeAsString();
}

/// A step takes the zone of the job that began its workflow.
time_zone zone_of_run(const job_context& context, const Run& run) {
  const auto* job = context.jobs.find(job_of_run(run.workflow()));
  if (job == nullptr || run.trigger() != Run::DEPENDENCY)
    job = context.jobs.find(run.job());
  auto zone = time_zone::find(timezone_of(context, *job));
  return zone ? *zone : time_zone{};
}

attempt_facts facts_of(const job_context& context, const Run& run,
                       const Attempt& attempt) {
  attempt_facts facts{
    .task_id = attempt.task_id(),
    .run_id = run.id(),
    .planned_at = run.planned_at(),
    .index = attempt.index(),
    .attempt = attempt.number(),
    .parameters = {run.parameters().begin(), run.parameters().end()},
    .defaults = {run.defaults().begin(), run.defaults().end()},
    .arguments = run.arguments(),
    .tenant = context.scope.path,
    .workflow = run.workflow(),
    .zone = zone_of_run(context, run),
    .count = run.count(),
    .failed_step = run.failed_step(),
    .parent_results = run.parent_results()};
  facts.parameters.insert(run.inputs().begin(), run.inputs().end());
  return facts;
}

} // namespace

bool depends_on_peers(const Job& job) {
  return std::ranges::any_of(service::constraints_of(job.task()),
                             kit::counts_peers);
}

std::string demand_key_of(const job_context& context, const Job& job,
                          const active_run& run) {
  auto request = own_request(context, job, run);
  const auto& features = request.features;
  std::vector texts{request.role, depends_on_peers(job) ? job.id() : "",
                    job.has_gang() ? run.record.id() : ""};
  for (const auto& one : job.task().constraints())
    texts.push_back(service::describe_constraint(one));
  // Such a request places one task on its agent, so each run needs its own.
  if (request.only_agents)
    texts.push_back(run.record.id() + *request.only_agents->begin());
  std::string key = job.high_priority() ? "!" : " ";
  add_to_key(key, texts);
  add_to_key(key, std::array<int, 3>{request.kind.is_preemptible,
                                     request.kind.priority, request.is_packed});
  add_to_key(key, request.needs.scalars);
  add_to_key(key, request.needs.ports);
  add_to_key(key, request.needs.accepted_roles);
  add_to_key(key, request.needs.shared_volumes);
  add_to_key(key, request.ignored_agents);
  for (const auto* names :
       {&features.features, &features.users, &features.wrong_architectures,
        &features.networks, &features.seccomp_profiles})
    add_to_key(key, *names);
  return key;
}

kit::placement_request request_for(const job_context& context, const Job& job,
                                   const active_run& run) {
  auto request = own_request(context, job, run);
  request.count = SIZE_MAX;
  request.may_defer = false;
  request.new_id = [] {
    return std::string{};
  };
  if (!depends_on_peers(job))
    return request;
  for (auto number : context.runs.of_job(job.id()).active)
    for (const auto& [index, peer] : context.runs.active_at(number).attempts)
      if (const auto& values = peer.constraint_values(); !peer.has_retry_at())
        request.constraints.add_peer(
          {peer.agent_id(), {}, {values.begin(), values.end()}});
  return request;
}

v1::Offer::Operation launch_attempt(job_context& context, const Job& job,
                                    active_run& run, uint32_t index,
                                    const v1::Offer& offer,
                                    const kit::placement& placed) {
  auto& record = run.record;
  auto attempt = next_attempt(context, run, index, offer);
  attempt.mutable_constraint_values()->Assign(placed.place.values.begin(),
                                              placed.place.values.end());
  auto given = placed.given;
  // A named volume only shows the agent. Its users are stopped for a backup.
  if (job.task().has_backup())
    given.amount = given.amount.filtered(std::not_fn(is_for_named_volume));
  auto launch
    = build_launch(job, facts_of(context, record, attempt), offer, given);
  if (job.task().has_backup())
    *launch.mutable_launch()->mutable_task_infos(0)->mutable_volume_work()
      = backup_launch(context, record).work();
  launch.mutable_launch()->mutable_task_infos(0)->set_recovery_data(
    recovery_data_of(record, attempt));
  context.commits.atomically([&] {
    if (job.task().has_backup())
      note_lineage(context, *context.jobs.find(job.id()));
    if (!remove_index(*record.mutable_waiting(), index))
      archive_attempt(context, record, run.attempts.at(index));
    if (record.state() == Run::WAITING) {
      record.set_state(Run::RUNNING);
      context.changed_jobs.insert(record.job());
      publish_run(context, record);
    }
    context.runs.put_attempt(run, std::move(attempt));
    context.runs.save(run);
  });
  ++context.counters.launched_attempts;
  return launch;
}

v1::scheduler::Call launch_gang(job_context& context, const Job& job,
                                active_run& run,
                                std::vector<kit::open_offer>& offers,
                                std::vector<kit::placement> placements) {
  // Neighbouring ranks exchange the most data, so they share an agent.
  std::ranges::stable_sort(placements, {}, &kit::placement::offer);
  std::vector<v1::OfferID> used;
  std::vector<v1::TaskInfo> tasks;
  context.commits.atomically([&] {
    // A user's retry leaves out the ranks that have finished; a gang needs all.
    run.record.clear_succeeded();
    run.record.clear_failed();
    for (uint32_t rank = 0; rank < placements.size(); ++rank) {
      if (!run.attempts.contains(rank))
        add_indexes(*run.record.mutable_waiting(), rank, rank + 1);
      auto& open = offers[placements[rank].offer];
      if (!std::exchange(open.is_in_gang, true))
        used.push_back(open.offer->id());
      tasks.push_back(
        launch_attempt(context, job, run, rank, *open.offer, placements[rank])
          .launch()
          .task_infos(0));
    }
  });
  return calls::launch_gang(used, std::move(tasks));
}

} // namespace agora::jobs
