// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/runs/workflow_progress.hpp"

#include "actors/frameworks/job/planning/follower_planner.hpp"
#include "actors/frameworks/job/planning/input_planner.hpp"
#include "actors/frameworks/job/planning/join_rounds.hpp"
#include "actors/frameworks/job/runs/run_lifecycle.hpp"
#include "actors/frameworks/job/runs/workflow_lifecycle.hpp"
#include "actors/frameworks/job/state/index_set.hpp"
#include "actors/frameworks/job/state/run_id.hpp"
#include "actors/frameworks/job/state/run_queries.hpp"

#include <algorithm>

namespace agora::jobs {

namespace {

void store_join(job_context& context, job_entry& join, JobRecord next) {
  if (next.ready_parents() == join.record.ready_parents()
      && next.round_start() == join.record.round_start())
    return;
  join.record = std::move(next);
  context.jobs.save(join);
}

void admit_follower(job_context& context, const job_entry& job,
                    const Run& member, Run run) {
  auto verdict = job.suspended ? admission{Run::SUSPENDED}
                               : plan_admission(context, job, run);
  if (verdict.obstacle != Run::NONE)
    return end_run(context, std::move(run), Run::SKIPPED, verdict.obstacle,
                   verdict.reason);
  // Skipped runs have none, since no limit would bound their memory.
  *run.mutable_parameters()
    = member.state() == Run::SKIPPED
        ? leading_run_of(context, run.workflow()).parameters()
        : member.parameters();
  open_run(context, std::move(run), verdict.replaces);
}

void record_follower(job_context& context, job_entry& job, const Run& member,
                     const follower_plan& plan) {
  auto run = make_run(context, job, run_id_in_workflow(context, job.id, member),
                      Run::DEPENDENCY, member.planned_at());
  run.set_workflow(member.workflow());
  if (member.has_backfill())
    run.set_backfill(member.backfill());
  if (auto failed = find_failed_step(context, run); !failed.empty())
    run.set_failed_step(std::move(failed));

  if (plan.what == follower_plan::step::omit)
    return end_run(context, std::move(run), Run::SKIPPED, Run::UNNEEDED);
  if (plan.what == follower_plan::step::skip)
    return end_run(context, std::move(run), Run::SKIPPED, Run::PARENT,
                   plan.parent + " did not succeed");
  if (is_stopped(context, run.workflow()))
    return end_run(context, std::move(run), Run::SKIPPED, Run::REQUESTED);

  if (member.catches_up())
    run.set_catches_up(true);
  admit_follower(context, job, member, std::move(run));
  if (job.record.has_ready_parents() && !member.has_backfill())
    store_join(context, job, plan_join_start(context, job, member));
}

/// Any other job can neither start nor be skipped. Planning it would search its
/// ancestors, which takes quadratic time in a long chain.
bool follows_a_run(const job_context& context, const std::string& job,
                   const Run& member) {
  return std::ranges::any_of(context.jobs.graph().parents_of(job),
                             [&](const std::string& parent) {
                               return is_in_workflow(context, parent, member);
                             });
}

/// The jobs further down that may have waited for one that passes.
std::set<std::string> jobs_waiting_below(const job_context& context,
                                         const std::string& job,
                                         const Run& member) {
  std::set<std::string> waiting;
  std::set<std::string_view> seen;
  std::vector passed{&job};
  for (size_t i = 0; i < passed.size(); ++i)
    for (const auto& child : context.jobs.graph().children_of(*passed[i])) {
      if (!seen.insert(child).second)
        continue;
      if (follows_a_run(context, child, member))
        waiting.insert(child);
      else
        passed.push_back(&child);
    }
  return waiting;
}

/// A tolerated failure and a suspended job are retried only by their own id.
bool needs_retry(const job_context& context, const job_entry& job,
                 const Run& run, bool is_named) {
  if (!has_ended(run.state()) || run.state() == Run::SUCCEEDED
      || run.cause() == Run::PARENT || run.cause() == Run::UNNEEDED)
    return false;
  return is_named
         || !(satisfies_followers(context, run)
              || (run.cause() == Run::SUSPENDED && job.suspended));
}

/// A cleanup that has run after a failure must run after the retry too.
bool is_decided_anew(const Run& run) {
  return run.cause() == Run::PARENT || run.has_failed_step();
}

/// Also those whose record has left the history.
std::set<std::string> jobs_blocked_by(const job_context& context,
                                      const std::vector<Run>& runs) {
  std::vector<std::string> jobs;
  std::ranges::transform(runs, std::back_inserter(jobs), &Run::job);
  std::set<std::string> blocked;
  for (size_t i = 0; i < jobs.size(); ++i)
    for (const auto& child : context.jobs.graph().children_of(jobs[i]))
      if (const auto* entry
          = context.runs.find(run_id_in_workflow(context, child, runs.front()));
          (entry == nullptr || is_decided_anew(entry->record()))
          && blocked.insert(child).second)
        jobs.push_back(child);
  return blocked;
}

/// Whether a job has no run in a workflow, although it follows only from that.
bool lacks_run(const job_context& context, const std::string& job,
               const Run& member) {
  std::vector jobs{job};
  std::set<std::string> seen;
  for (size_t i = 0; i < jobs.size(); ++i) {
    if (jobs[i] == job_of_run(member.workflow())
        || is_in_workflow(context, jobs[i], member))
      continue;
    const auto& parents = context.jobs.graph().parents_of(jobs[i]);
    auto was_peer
      = member.has_backfill()
        && context.jobs.find(jobs[i])->times.contains(member.planned_at());
    if (parents.empty() && !was_peer)
      return false;
    for (const auto& parent : parents)
      if (seen.insert(parent).second)
        jobs.push_back(parent);
  }
  return !is_in_workflow(context, job, member);
}

} // namespace

void release_followers(job_context& context, Run ended) {
  const auto& children = context.jobs.graph().children_of(ended.job());
  for (const auto& id : children) {
    auto& child = *context.jobs.find(id);
    // A success for a past time must not start today's join.
    if (!ended.has_backfill() && !handles_failure(child.trigger)
        && context.runs.find(run_id_in_workflow(context, id, ended)) == nullptr
        && context.jobs.graph().parents_of(id).size() > 1)
      store_join(context, child, plan_parent_end(context, child, ended));
  }
  consider_followers(context, ended, children);
  ended.clear_awaits_followers();
  context.runs.put(std::move(ended));
}

void consider_followers(job_context& context, const Run& member,
                        std::set<std::string> jobs) {
  std::erase_if(jobs, [&](const std::string& job) {
    return !follows_a_run(context, job, member);
  });
  while (!jobs.empty()) {
    auto* job = context.jobs.find(jobs.extract(jobs.begin()).value());
    if (job == nullptr
        || context.runs.find(run_id_in_workflow(context, job->id, member))
             != nullptr)
      continue;
    auto plan = plan_follower(context, *job, member, jobs);
    if (plan.what == follower_plan::step::pass)
      jobs.merge(jobs_waiting_below(context, job->id, member));
    else if (plan.what != follower_plan::step::wait)
      context.commits.atomically([&] {
        record_follower(context, *job, member, plan);
      });
  }
}

Run leading_run_of(const job_context& context, const std::string& workflow) {
  Run run;
  for (auto number : context.runs.of_workflow(workflow))
    if (run = context.runs.all().at(number).record();
        run.state() != Run::SKIPPED)
      break;
  return run;
}

Run reopened(const job_entry& job, Run run) {
  run.set_state(Run::WAITING);
  run.clear_number();
  run.clear_cause();
  run.clear_reason();
  run.clear_exit_code();
  run.clear_tolerated();
  run.clear_started_at();
  run.clear_ended_at();
  run.clear_start_by();
  run.clear_started_late();
  run.clear_catches_up();
  run.clear_behind_backfill();
  run.clear_awaits_followers();
  use_present_definition(job, run);
  return run;
}

std::vector<Run> plan_workflow_retry(const job_context& context,
                                     const Run& named) {
  auto workflow = workflow_of(context, named);
  auto leading = leading_run_of(context, workflow);
  std::vector<Run> runs;
  auto consider = [&](const Run& ended, bool is_named) {
    const auto& job = *context.jobs.find(ended.job());
    if (!needs_retry(context, job, ended, is_named))
      return;
    auto& run = runs.emplace_back(reopened(job, ended));
    add_indexes(*run.mutable_waiting(), run.failed());
    run.clear_failed();
    run.set_workflow(workflow);
    run.set_retried_at(context.now);
    *run.mutable_parameters() = leading.parameters();
  };
  consider(named, true);
  for (auto number : context.runs.of_workflow(workflow))
    if (auto run = context.runs.all().at(number).record();
        run.id() != named.id() && !run.has_series())
      consider(run, false);
  // The record of a peer that was skipped is not among those.
  if (const auto* stored = context.workflows.find(workflow))
    for (const auto& step : stored->steps())
      if (auto run = step.is_peer() ? find_run(
                       context, make_run_id(step.job(), stored->planned_at()))
                                    : std::nullopt;
          run && run->workflow() != workflow && run->id() != named.id())
        consider(*run, false);
  // A cleanup that has failed too must not run beside the retry of its parent.
  auto blocked = jobs_blocked_by(context, runs);
  std::erase_if(runs, [&](const Run& run) {
    return blocked.contains(run.job());
  });
  return runs;
}

run_numbers blocked_by(const job_context& context,
                       const std::vector<Run>& runs) {
  run_numbers blocked;
  for (const auto& job : jobs_blocked_by(context, runs))
    if (const auto* entry
        = context.runs.find(run_id_in_workflow(context, job, runs.front()));
        entry != nullptr && !entry->active)
      blocked.insert(entry->number);
  return blocked;
}

status check_resumable(const job_context& context,
                       const std::vector<Run>& runs) {
  if (runs.front().trigger() == Run::DEPENDENCY
      && leading_run_of(context, runs.front().workflow()).state()
           == Run::SKIPPED)
    return fail(
      errc::conflict,
      "the runs before it have left the history; start the workflow anew");
  auto blocked = jobs_blocked_by(context, runs);
  for (const auto& job : blocked)
    if (auto id = run_id_in_workflow(context, job, runs.front());
        context.runs.find_active(id) != nullptr)
      return fail(errc::conflict, "run " + id
                                    + " follows the failure and is still "
                                      "active; wait for it, or kill it");
  auto seen = blocked;
  std::ranges::transform(runs, std::inserter(seen, seen.end()), &Run::job);
  for (const auto& job : blocked)
    for (const auto& parent : context.jobs.graph().parents_of(job))
      if (seen.insert(parent).second
          && lacks_run(context, parent, runs.front()))
        return fail(errc::conflict,
                    "the history has no run of " + parent
                      + " in this workflow any more; start the workflow anew");
  return {};
}

} // namespace agora::jobs
