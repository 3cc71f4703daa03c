// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/runs/job_deployment.hpp"

#include "actors/frameworks/definition/api/scheduler_totals.hpp"
#include "actors/frameworks/definition/service_id.hpp"
#include "actors/frameworks/job/model/job_schedule.hpp"
#include "actors/frameworks/job/runs/once_runs.hpp"
#include "actors/frameworks/job/runs/planned_times.hpp"
#include "actors/frameworks/job/runs/run_lifecycle.hpp"
#include "actors/frameworks/job/runs/workflow_lifecycle.hpp"
#include "actors/frameworks/job/runs/workflow_progress.hpp"
#include "actors/frameworks/job/state/workflow_queries.hpp"
#include "actors/frameworks/kit/api_event.hpp"

#include <algorithm>

namespace agora::jobs {

namespace {

deployed_job plan_item(const job_context& context, job_change::item& item,
                       findings& found) {
  using action = deployed_job::action;
  auto& job = item.job;
  const auto* stored = context.jobs.find(job.id());
  auto before = stored != nullptr ? stored->definition() : Job{};
  fit_into_scope(job, stored != nullptr ? &before : nullptr, context.scope,
                 item.path, found);
  deployed_job made{action::create};
  if (stored != nullptr)
    made.what = is_same_job(before, job) ? action::none : action::update;
  if (!job.has_schedule())
    return made;
  if (stored != nullptr && has_same_times(before.schedule(), job.schedule()))
    return {made.what, stored->times};
  auto path = item.path + "/schedule";
  auto times = schedule_of(job.schedule(), context.now);
  if (!found.require(static_cast<bool>(times), path,
                     times ? "" : text_of(times.error())))
    return made;
  // Chronos' users write a schedule without times for a job on demand.
  found.require(times->next_after(context.now) || job.suspended()
                  || job.has_origin(),
                path, "has no time in the future");
  return {made.what, *times};
}

/// What the stored jobs amount to after a change.
struct change_totals {
  size_t jobs = 0;
  size_t memory = 0;
  std::map<std::string, size_t> roles;
  size_t written = 0;
  /// Of new jobs and versions.
  kit::state_size added = {};
};

change_totals totals_after(const job_context& context, const job_change& change,
                           const std::vector<deployed_job>& plan) {
  // It also keeps the number of writes within what a transaction may have.
  constexpr size_t bytes_per_key = 120;
  const auto& jobs = context.jobs;
  change_totals totals{jobs.all().size(), jobs.bytes(), jobs.roles()};
  for (const auto& id : change.removed)
    if (const auto* job = jobs.find(id)) {
      --totals.jobs;
      totals.memory -= job_table::bytes_of(job->definition());
      totals.written
        += (1 + job->versions.size()) * (bytes_per_key + id.size());
    }
  for (size_t i = 0; i < plan.size(); ++i) {
    const auto& job = change.deployed[i].job;
    if (plan[i].what == deployed_job::action::none)
      continue;
    if (plan[i].what == deployed_job::action::create)
      ++totals.jobs;
    else if (context.runs.of_job(job.id()).active.empty())
      totals.memory -= job_table::bytes_of(jobs.find(job.id())->definition());
    totals.memory += job_table::bytes_of(job);
    ++totals.roles[job.task().role()];
    auto bytes = 2 * (bytes_per_key + job.id().size()) + job.ByteSizeLong()
                 + job.after_size();
    totals.written += bytes;
    totals.added.keys += 2;
    totals.added.bytes += bytes;
  }
  return totals;
}

/// A scheduler that is beyond a limit still takes changes that add nothing.
status check_totals(const job_context& context, const change_totals& totals) {
  constexpr size_t roles_limit = service::scheduler_roles_limit;
  static_assert(change_bytes_limit <= kit::atomic_change_limit.bytes);
  const auto& limits = context.limits;
  auto refuse = [](size_t limit, const char* unit) {
    return fail(errc::limit_reached,
                "a scheduler holds at most " + std::to_string(limit) + unit);
  };
  if (totals.jobs > std::max(limits.jobs, context.jobs.all().size()))
    return refuse(limits.jobs, " jobs");
  if (totals.memory > std::max(limits.definition_bytes, context.jobs.bytes()))
    return refuse(limits.definition_bytes >> 10, " KiB of job definitions");
  if (totals.roles.size() > roles_limit)
    return refuse(roles_limit, " roles of jobs");
  if (totals.written > change_bytes_limit)
    return fail(errc::limit_reached,
                "one change stores at most 5 MiB; split it into several");
  const auto& budget = context.commits.budget();
  if (totals.memory > context.jobs.bytes())
    return budget.check_new_work(totals.added);
  return totals.added.keys > 0 ? budget.check_reserve(totals.added) : status{};
}

/// What an open workflow still waits for.
struct pending_steps {
  Run member;
  std::set<std::string> jobs;
};

/// The jobs that have parents, and get others.
std::set<std::string> rewired_jobs(const job_context& context,
                                   const job_change& change) {
  std::set<std::string> jobs;
  for (const auto& [job, path] : change.deployed)
    if (const auto& parents = context.jobs.graph().parents_of(job.id());
        !parents.empty() && !std::ranges::equal(parents, job.after()))
      jobs.insert(job.id());
  return jobs;
}

/// A job may have waited only for a parent that a change takes from it.
std::vector<pending_steps> steps_to_reconsider(const job_context& context) {
  std::vector<pending_steps> all;
  for (const auto& workflow : context.workflows.running())
    if (auto jobs = pending_jobs(context, workflow); !jobs.empty()) {
      all.push_back({leading_run_of(context, workflow), std::move(jobs)});
      // No run counts as closed before its followers were considered.
      all.back().member.clear_job();
    }
  return all;
}

/// The times that are due belong to the old definition.
void close_schedule(job_context& context, const Job& next) {
  auto* job = context.jobs.find(next.id());
  if (job == nullptr)
    return;
  advance_schedule(context, *job);
  if (!has_same_times(job->definition().schedule(), next.schedule()))
    skip_due_times(context, *job, Run::MISSED,
                   "it was missed, and the schedule has changed");
}

/// A client keeps its temporary job by repeating the deployment.
void keep_alive(job_context& context, job_entry& job) {
  if (!job.is_temporary)
    return;
  job.record.set_used_at(context.now);
  context.jobs.save(job);
}

void announce_job(job_context& context, const event_kind& kind,
                  const std::string& id) {
  kit::emit(context.commits, context.now, kind, {{"job", id}});
  context.changed_jobs.insert(id);
  for (auto number : context.runs.of_job(id).active)
    context.changed_runs.insert(context.runs.active_at(number).record.id());
}

} // namespace

status first_error_of(const findings& found) {
  if (found.errors.empty())
    return {};
  return fail(errc::invalid_argument,
              found.errors[0].path + ": " + found.errors[0].text);
}

result<std::vector<deployed_job>> plan_deployment(const job_context& context,
                                                  job_change& change,
                                                  findings& found) {
  if (auto bad = first_error_of(found))
    return bad;
  std::vector<deployed_job> plan;
  graph_change edges{{}, change.removed};
  for (auto& item : change.deployed) {
    plan.push_back(plan_item(context, item, found));
    const auto& after = item.job.after();
    edges.deployed.push_back(
      {item.job.id(), {after.begin(), after.end()}, item.path});
    found.require(!change.removed.contains(item.job.id()), item.path + "/id",
                  "is both deployed and removed");
  }
  auto is_stored = [&](const std::string& id) {
    return context.jobs.find(id) != nullptr;
  };
  context.jobs.graph().validate(edges, is_stored, found);
  if (auto bad = first_error_of(found))
    return bad;
  for (const auto& id : change.removed)
    if (!context.runs.of_job(id).active.empty()
        && (!change.force
            || (change.have_succeeded
                && context.jobs.find(id)->definition().once())))
      return fail(errc::conflict,
                  "job '" + id + "' has active runs; kill them, or use force");
  if (auto bad = check_totals(context, totals_after(context, change, plan)))
    return bad;
  return plan;
}

void apply_deployment(job_context& context, const job_change& change,
                      const std::vector<deployed_job>& plan) {
  std::vector<const Job*> changed;
  for (size_t i = 0; i < plan.size(); ++i)
    if (plan[i].what != deployed_job::action::none)
      close_schedule(context, *changed.emplace_back(&change.deployed[i].job));
    else
      keep_alive(context, *context.jobs.find(change.deployed[i].job.id()));
  std::vector<job_entry*> removed;
  for (const auto& id : change.removed)
    if (auto* job = context.jobs.find(id))
      removed.push_back(job);
  if (changed.empty() && removed.empty())
    return;
  auto affected = rewired_jobs(context, change);
  auto pending = affected.empty() ? std::vector<pending_steps>{}
                                  : steps_to_reconsider(context);
  affected.insert(change.removed.begin(), change.removed.end());
  pin_steps(context, affected);
  context.commits.atomically([&] {
    for (const auto* job : changed)
      announce_job(context, events::job_deployed,
                   context.jobs
                     .define(*job, context.now,
                             change.suspended_by_release.contains(job->id()))
                     .id);
    for (const auto* job : changed)
      if (job->once() && change.have_succeeded)
        pass_once(context, job->id());
      else if (job->once())
        request_once(context, job->id(), change.holds);
    for (auto* job : removed) {
      announce_job(context, events::job_removed, job->id);
      context.backfills.erase_of_job(job->id);
      context.jobs.erase(*job);
    }
  });
  for (const auto& id : change.removed) {
    auto own = context.runs.of_job(id);
    own.active.merge(own.ended);
    for (auto number : own.active)
      drop_run(context, number);
  }
  for (auto& steps : pending)
    consider_followers(context, steps.member, std::move(steps.jobs));
}

std::optional<timestamp> remove_if_unused(job_context& context,
                                          const job_entry& job) {
  if (!context.runs.of_job(job.id).active.empty())
    return std::nullopt;
  auto span = service::milliseconds_of(job.definition().remove_after_seconds());
  // No client could deploy the job while the scheduler was down.
  auto due = span
             + std::max({job.record.deployed_at(), job.record.used_at(),
                         context.resumed_at});
  if (context.now < due)
    return due;
  if (!context.jobs.graph().children_of(job.id).empty())
    return context.now + span;
  apply_deployment(context, {.removed = {job.id}}, {});
  return std::nullopt;
}

} // namespace agora::jobs
