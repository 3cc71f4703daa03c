// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/job_explanation.hpp"

#include "actors/frameworks/definition/launch/task_needs.hpp"
#include "actors/frameworks/job/job_parts.hpp"
#include "actors/frameworks/job/model/step_values.hpp"
#include "actors/frameworks/job/planning/prerequisite_planner.hpp"
#include "actors/frameworks/job/planning/run_planner.hpp"
#include "actors/frameworks/job/state/run_queries.hpp"
#include "actors/frameworks/job/state/succeeded_times.hpp"
#include "actors/frameworks/kit/api_event.hpp"
#include "runtime/base/words.hpp"

namespace agora::jobs {

namespace {

constexpr size_t explained_items_limit = 10;

std::string with_message(const std::string& text, const Attempt& attempt) {
  return attempt.has_message() ? text + " (" + attempt.message() + ")" : text;
}

std::string task_wait_of(const active_run& run) {
  for (const auto& [index, attempt] : run.attempts)
    if (attempt.state() == v1::TASK_UNREACHABLE)
      return unreachable_wait_of(attempt);
  if (run.reports_without_outputs > 0)
    return "has finished, and waits for its agent to send the outputs";
  if (run.record.stopping())
    return "waits for its tasks to stop";
  if (run.attempts.empty() || run.attempts.begin()->second.has_started_at())
    return {};
  const auto& first = run.attempts.begin()->second;
  return with_message("is starting on " + first.host(), first);
}

/// With the reason why an attempt must be repeated, such as a preemption.
std::string offer_wait_of(const active_run& run) {
  const auto* text = "waits for an offer";
  return run.retries.empty()
           ? text
           : with_message(text, run.attempts.at(run.retries.begin()->second));
}

/// @returns whether the run waits for room.
bool explain_offers(const job_parts& parts, const Run& run,
                    job_explanation& out) {
  const auto* demand = parts.queue.demand_of(run.id());
  if (demand == nullptr || parts.queue.is_at_limit())
    return false;
  out.waits_for_offers = !demand->kind.needs_demand();
  out.role = demand->role;
  if (auto state = parts.queue.explain(run.id()); !state.empty())
    out.reasons.push_back("Room: " + state + ".");
  auto job = parts.context.definition_of(run);
  std::vector<std::string> constraints;
  for (const auto& one : job.task().constraints())
    constraints.push_back(service::describe_constraint(one));
  for (const auto& unused : demand->last_unused)
    out.agents.push_back({unused.agent_id, unused.host, unused.at,
                          kit::explain_unused(unused, constraints, "job",
                                              job.task().require_ports())});
  return true;
}

void find_suspect(const Run& run, job_explanation& out) {
  for (const auto& attempt : run.attempts())
    if (attempt.state() == v1::TASK_FAILED && run.state() != Run::SUCCEEDED)
      out.suspect_task = attempt.task_id();
}

void explain_active_runs(const job_parts& parts, const job_entry& job,
                         job_explanation& out) {
  const auto& context = parts.context;
  size_t listed = 0;
  for (auto number : context.runs.of_job(job.id).active) {
    const auto& run = context.runs.active_at(number).record;
    if (++listed > explained_items_limit)
      break;
    auto wait = waiting_reason(parts, run.id());
    auto text = "Run " + run.id() + " " + (wait.empty() ? "is running" : wait);
    if (auto counts = progress_of(context, run); run.has_count())
      text += "; " + std::to_string(counts.succeeded) + " of "
              + std::to_string(run.count()) + " indexes have succeeded, "
              + std::to_string(counts.failed) + " have failed and "
              + std::to_string(counts.running) + " run";
    if (run.version() != job.record.version())
      text += "; it uses an earlier definition";
    out.reasons.push_back(text + ".");
    find_suspect(*find_run(context, run.id()), out);
  }
  for (auto number : context.runs.of_job(job.id).active)
    if (explain_offers(parts, context.runs.active_at(number).record, out))
      break;
}

void explain_last_run(const job_context& context, const job_entry& job,
                      job_explanation& out) {
  const auto& ended = context.runs.of_job(job.id).ended;
  if (ended.empty())
    return;
  auto run = context.runs.all().at(*ended.rbegin()).record();
  if (run.has_series())
    run = part_of_series(run, run.series().last(), run.series().last());
  const auto* verb = run.state() == Run::SUCCEEDED ? " succeeded"
                     : run.state() == Run::FAILED  ? " failed"
                     : run.state() == Run::KILLED  ? " was killed"
                                                   : " was skipped";
  out.reasons.push_back("Run " + run.id() + verb + " at "
                        + kit::format_time(run.ended_at())
                        + (run.has_reason() ? ": " + run.reason() : "") + ".");
  if (out.suspect_task.empty())
    find_suspect(run, out);
}

void explain_backfills(const job_context& context, const job_entry& job,
                       job_explanation& out) {
  for (const auto& [number, backfill] : context.backfills.all()) {
    if (backfill.job() != job.id || backfill.has_ended_at())
      continue;
    auto text = "Of the times of " + backfill.id() + ", "
                + std::to_string(backfill.succeeded()) + " have succeeded, "
                + std::to_string(backfill.failed()) + " have failed, "
                + std::to_string(backfill.running_size()) + " run and "
                + std::to_string(unstarted_of(context, backfill).waiting)
                + " have not started";
    if (backfill.has_reason())
      text += "; it is ending: " + backfill.reason();
    else if (auto step = plan_backfill_step(context, backfill);
             !step.awaited.empty())
      text += "; it waits for " + step.awaited;
    out.reasons.push_back(text + ".");
  }
}

std::string parent_wait_of(const job_context& context, const job_entry& job) {
  const auto& parents = context.jobs.graph().parents_of(job.id);
  std::vector<std::string> awaited;
  for (size_t i = 0; i < parents.size(); ++i)
    if (job.mark_of(i) != parent_mark::ready)
      awaited.push_back(
        parents[i]
        + (!context.runs.of_job(parents[i]).active.empty() ? " (active)"
           : context.jobs.find(parents[i])->suspended      ? " (suspended)"
           : job.mark_of(i) == parent_mark::left_over
             ? " (its last success is of an earlier round)"
             : ""));
  if (auto count = awaited.size(); count > explained_items_limit) {
    awaited.resize(explained_items_limit);
    awaited.back()
      += " and " + std::to_string(count - awaited.size()) + " more";
  }
  return "It starts after the next success of "
         + (awaited.empty() ? "a parent" : join_words(awaited, ", ")) + ".";
}

std::string next_start_of(const job_context& context, const job_entry& job) {
  if (job.suspended)
    return "It is suspended, so only manual runs start.";
  if (job.record.has_release_step())
    return "It runs the `before` of its app, and is removed afterwards.";
  if (job.record.held())
    return "It starts when `agora apply` has deployed the apps; if that was "
           "interrupted, apply again.";
  if (job.definition().once())
    return "A deployment starts it, unless its definition has succeeded.";
  if (job.is_temporary)
    return "Only manual runs start, and it is removed once it has been unused "
           "for its `removeAfter`.";
  if (!job.schedule_error.empty())
    return "This scheduler cannot use its schedule: " + job.schedule_error
           + ".";
  if (handles_failure(job.trigger))
    return std::string{"It starts when its parents in a workflow have ended"}
           + (job.trigger == Job::FAILURE ? ", unless all have succeeded."
                                          : ".");
  if (!context.jobs.graph().parents_of(job.id).empty())
    return parent_wait_of(context, job);
  auto next = job.next_time();
  if (!next)
    return "It has no planned time, so only manual runs start.";
  auto time = kit::format_time(*next);
  if (*next < context.now)
    return "Its planned times from " + time + " on have yet to start.";
  if (job.times.next_after(context.now) != next)
    return "The clock has gone back, and its times before " + time
           + " are not repeated.";
  return "Its next planned time is " + time + ".";
}

std::string progress_text(const job_parts& parts, const std::string& id) {
  const auto& context = parts.context;
  const auto* job = context.jobs.find(id);
  if (job == nullptr)
    return "does not exist";
  const auto& active = context.runs.of_job(id).active;
  if (active.empty())
    return job->suspended ? "is suspended" : "has yet to start";
  const auto& oldest = context.runs.active_at(*active.begin()).record;
  const auto& run = oldest.id();
  auto wait = waiting_reason(parts, run);
  if (active.size() > 1 && oldest.version() != job->record.version())
    return "waits for a run of its earlier definition, which `agora job stop "
           + run + "` ends" + (wait.empty() ? "" : "; that run " + wait);
  auto room = parts.queue.explain(run);
  return wait.empty() ? "is running" : wait + (room.empty() ? "" : ": " + room);
}

} // namespace

std::string unreachable_wait_of(const Attempt& attempt) {
  return "may still run on the unreachable agent " + attempt.host()
         + ", and waits until that agent returns or is marked gone, or the run "
           "is killed or times out";
}

std::string waiting_reason(const job_parts& parts, const std::string& run) {
  const auto& context = parts.context;
  const auto* active = context.runs.find_active(run);
  if (active == nullptr)
    return {};
  if (parts.is_paused() && active->running() == 0)
    return context.is_connected ? "waits for the agents after a restore"
                                : "waits for a master";
  switch (
    plan_run(context, context.definition_of(active->record), *active).what) {
    case run_plan::step::launch:
      return parts.queue.is_at_limit()
               ? "waits because the scheduler is at its limit of "
                   + std::to_string(context.runs.attempt_count()) + " tasks"
               : offer_wait_of(*active);
    case run_plan::step::await_prerequisites:
      return prerequisite_wait(context, *active);
    case run_plan::step::await_earlier_run:
      return "waits for another run of the job to end";
    case run_plan::step::await_retry: {
      auto [at, index] = *active->retries.begin();
      return with_message("is retried at " + kit::format_time(at),
                          active->attempts.at(index));
    }
    default:
      return task_wait_of(*active);
  }
}

JobOutcome outcome_of_jobs(const job_parts& parts,
                           const std::vector<std::string>& ids) {
  auto open = open_prerequisites(parts.context, ids);
  if (open.failure != nullptr)
    return *open.failure;
  JobOutcome outcome;
  if (open.jobs.empty())
    outcome.set_state(JobOutcome::SUCCEEDED);
  else
    outcome.set_text("job " + open.jobs.back() + " "
                     + progress_text(parts, open.jobs.back()));
  return outcome;
}

job_explanation explain_job(const job_parts& parts, const job_entry& job) {
  const auto& context = parts.context;
  job_explanation out;
  out.role = job.definition().task().role();
  auto count = context.runs.of_job(job.id).active.size();
  out.summary = job.id + " has " + (count == 0 ? "no" : std::to_string(count))
                + (count > 1 ? " active runs." : " active run.");
  if (parts.is_paused())
    out.reasons.emplace_back(
      context.is_connected
        ? "After a restore, nothing starts until the agents have attached."
        : "Nothing starts while the scheduler has no master.");
  explain_active_runs(parts, job, out);
  explain_backfills(context, job, out);
  explain_last_run(context, job, out);
  out.reasons.push_back(next_start_of(context, job));
  return out;
}

} // namespace agora::jobs
