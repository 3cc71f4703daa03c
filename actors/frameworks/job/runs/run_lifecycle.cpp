// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/runs/run_lifecycle.hpp"

#include "actors/frameworks/job/model/attempt_builder.hpp"
#include "actors/frameworks/job/planning/input_planner.hpp"
#include "actors/frameworks/job/planning/run_planner.hpp"
#include "actors/frameworks/job/runs/workflow_lifecycle.hpp"
#include "actors/frameworks/job/state/index_set.hpp"
#include "actors/frameworks/job/state/run_id.hpp"
#include "actors/frameworks/job/state/succeeded_times.hpp"
#include "actors/frameworks/kit/api_event.hpp"
#include "actors/scheduler/scheduler_calls.hpp"
#include "runtime/base/text_file.hpp"

#include <algorithm>
#include <array>

namespace agora::jobs {

namespace {

void count_end(JobRecord& job, Run::State state, timestamp now) {
  if (state == Run::SUCCEEDED) {
    job.set_success_count(job.success_count() + 1);
    job.set_last_success_at(now);
    job.clear_failures_since_success();
    job.clear_failed_tasks_since_success();
  } else if (state == Run::FAILED) {
    job.set_failure_count(job.failure_count() + 1);
    job.set_last_failure_at(now);
    job.set_failures_since_success(job.failures_since_success() + 1);
  } else if (state == Run::SKIPPED) {
    job.set_skip_count(job.skip_count() + 1);
  }
}

void note_outcome(JobRecord& job, const Run& run) {
  using service::JobOutcome;
  if (run.version() < job.changed_version() || run.cause() == Run::UNNEEDED
      || job.outcome().state() == JobOutcome::SUCCEEDED
      || (run.state() == Run::SKIPPED && run.trigger() == Run::SCHEDULE))
    return;
  auto& outcome = *job.mutable_outcome() = {};
  if (run.state() == Run::SUCCEEDED || run.tolerated())
    return outcome.set_state(JobOutcome::SUCCEEDED);
  outcome.set_state(JobOutcome::FAILED);
  outcome.set_text(
    "job " + run.job()
    + (run.state() == Run::FAILED ? " failed" : " did not finish"));
  outcome.set_detail(run.reason());
  for (const auto& attempt : run.attempts())
    if (attempt.state() != v1::TASK_FINISHED)
      outcome.set_task(attempt.task_id());
}

/// Whether only a backfill keeps a new run from starting.
bool is_behind_backfill(const job_context& context, const Run& run) {
  const auto& active = context.runs.of_job(run.job()).active;
  return run.trigger() != Run::MANUAL && !run.has_backfill() && !active.empty()
         && context.jobs.find(run.job())->overlap != Job::ALLOW
         && std::ranges::all_of(active, [&](uint64_t number) {
              return context.runs.active_at(number).record.has_backfill();
            });
}

void add_remark(Run& run, const std::string& remark) {
  run.mutable_reason()->append(run.reason().empty() ? "" : "; ").append(remark);
}

const event_kind& event_kind_of(const Run& run) {
  static constexpr std::array by_state{
    events::run_waiting, events::run_running, events::run_succeeded,
    events::run_failed,  events::run_killed,  events::run_skipped};
  static_assert(by_state.size() == Run::State_ARRAYSIZE);
  return run.stopping() ? events::run_stopping : by_state.at(run.state());
}

} // namespace

Run make_run(const job_context& context, const job_entry& job, std::string id,
             Run::Trigger trigger, timestamp planned_at) {
  Run run;
  run.set_workflow(id);
  run.set_id(std::move(id));
  run.set_job(job.id);
  run.set_trigger(trigger);
  run.set_state(Run::WAITING);
  run.set_planned_at(planned_at);
  run.set_created_at(context.now);
  add_indexes(*run.mutable_waiting(), 0, 1);
  use_present_definition(job, run);
  return run;
}

Run make_manual_run(job_context& context, const job_entry& job) {
  std::string id;
  while (id.empty() || context.runs.find(id) != nullptr)
    id = make_run_id(job.id, context.now, std::to_string(context.random()));
  return make_run(context, job, std::move(id), Run::MANUAL, context.now);
}

void use_present_definition(const job_entry& job, Run& run) {
  auto definition = job.definition();
  auto before = run.count();
  run.set_version(job.record.version());
  // review_run() sizes such an array, once the run has its values.
  if (!array_source_of(definition).empty())
    return;
  run.clear_count();
  if (definition.has_array() || definition.has_gang())
    run.set_count(index_count_of(definition));
  if (run.count() != before)
    reset_indexes(run, run.count());
}

void reset_indexes(Run& run, uint32_t count) {
  run.clear_succeeded();
  run.clear_failed();
  run.clear_waiting();
  add_indexes(*run.mutable_waiting(), 0, count);
}

status check_room(const job_context& context, const std::string& job,
                  size_t count) {
  const auto& runs = context.runs;
  const auto& limits = context.limits;
  if (runs.of_job(job).active.size() >= limits.active_runs_per_job)
    return fail(errc::limit_reached,
                job + " is at its limit of "
                  + std::to_string(limits.active_runs_per_job)
                  + " active runs");
  if (runs.active().size() + count > limits.active_runs)
    return fail(errc::limit_reached, "the scheduler is at its limit of "
                                       + std::to_string(limits.active_runs)
                                       + " active runs");
  // The ended runs of open workflows may exceed the history's limit.
  if (runs.active_bytes()
        + std::max(context.history_bytes(), limits.history_bytes)
      >= limits.active_bytes + limits.history_bytes)
    return fail(errc::limit_reached,
                "the active runs are at the scheduler's memory limit");
  return context.commits.budget().check_reserve({count, 0});
}

admission plan_admission(const job_context& context, const job_entry& job,
                         const Run& run) {
  std::vector<const Run*> earlier;
  if (job.overlap != Job::ALLOW)
    for (auto number : context.runs.of_job(job.id).active)
      if (const auto& other = context.runs.active_at(number);
          !other.record.stopping() && !other.record.has_backfill()
          && !other.record.behind_backfill()
          && !(is_planned_run(run) && gives_way(context, other)))
        earlier.push_back(&other.record);
  auto verdict = plan_overlap(job.overlap, run, earlier, context.resumed_at);
  // No other run reports this failure, or cleans up after this workflow.
  auto must_run
    = run.trigger() == Run::DEPENDENCY && handles_failure(job.trigger);
  if (verdict == overlap_verdict::skip && !must_run)
    return {Run::OVERLAP, "run " + earlier.front()->id()
                            + " is still active, and the job forbids overlap"};
  if (auto full = check_room(context, job.id))
    return {Run::LIMIT, text_of(full)};
  return {.replaces = verdict == overlap_verdict::replace};
}

void open_run(job_context& context, Run run, bool replaces) {
  if (replaces)
    for (auto number : context.runs.of_job(run.job()).active)
      if (auto& other = context.runs.active_at(number);
          !other.record.stopping() && !other.record.has_backfill())
        stop_run(context, other, Run::REPLACED, "replaced by run " + run.id());
  for (auto number : context.runs.of_job(run.job()).active)
    if (const auto& other = context.runs.active_at(number);
        gives_way(context, other))
      context.changed_runs.insert(other.record.id());
  if (is_behind_backfill(context, run))
    run.set_behind_backfill(true);
  enter_workflow(context, run);
  if (run.trigger() == Run::DEPENDENCY)
    gather_inputs(context, run);
  context.changed_runs.insert(run.id());
  publish_run(context, run);
  context.runs.put(std::move(run));
}

void end_run(job_context& context, Run run, Run::State state, Run::Cause cause,
             const std::string& reason) {
  auto& job = *context.jobs.find(run.job());
  run.set_state(state);
  run.set_cause(cause);
  run.set_reason(reason.empty() ? reason_of(cause) : reason);
  if (run.started_late())
    add_remark(run, "it began after its starting deadline");
  if (run.has_started_at() && !run.missing_inputs().empty())
    add_remark(run, "it ran without " + describe_inputs(run.missing_inputs()));
  if (run.reason().empty())
    run.clear_reason();
  if (state == Run::SUCCEEDED)
    run.set_exit_code(0);
  run.set_ended_at(context.now);
  run.clear_stopping();
  if (state == Run::FAILED)
    run.set_tolerated(job.allows_failure);
  // A planned time that is skipped begins no workflow, but a join of its peers
  // waits for it.
  const auto* workflow = context.workflows.find(run.workflow());
  if (!context.jobs.graph().children_of(job.id).empty()
      && (state != Run::SKIPPED || run.trigger() == Run::DEPENDENCY
          || run.has_backfill()
          || (workflow != nullptr
              && std::ranges::any_of(workflow->steps(),
                                     &Workflow::Step::is_peer))))
    run.set_awaits_followers(true);
  // The job may have got its first follower after the run began.
  if (workflow == nullptr && run.awaits_followers())
    enter_workflow(context, run);
  else if (workflow == nullptr
           && (run.trigger() == Run::SCHEDULE || run.has_backfill()))
    note_verdict(context, job, run.planned_at(),
                 satisfies_followers(context, run) ? Run::SUCCEEDED : state);
  count_end(job.record, state, context.now);
  note_outcome(job.record, run);
  if (job.is_temporary)
    job.record.set_used_at(context.now);
  ++context.counters.ended_runs.at(state);
  context.jobs.save(job);
  context.changed_jobs.insert(job.id);
  context.changed_runs.insert(run.id());
  publish_run(context, run);
  context.runs.put(std::move(run));
}

void stop_run(job_context& context, active_run& run, Run::Cause cause,
              const std::string& reason) {
  run.record.set_stopping(true);
  run.record.set_cause(cause);
  run.record.set_reason(reason);
  publish_run(context, run.record);
  context.runs.save(run);
  context.changed_runs.insert(run.record.id());
  for (const auto& [index, attempt] : run.attempts)
    kill_attempt(context, attempt);
}

void drop_run(job_context& context, uint64_t number) {
  if (const auto& run = context.runs.all().at(number).active) {
    context.changed_runs.insert(run->record.id());
    for (const auto& [index, attempt] : run->attempts)
      kill_attempt(context, attempt);
  }
  context.runs.erase(number);
}

void archive_attempt(job_context& context, Run& run, Attempt attempt) {
  constexpr int attempts_kept = 20;
  kill_attempt(context, attempt);
  attempt.clear_retry_at();
  attempt.clear_constraint_values();
  auto& kept = *run.mutable_attempts();
  *kept.Add() = std::move(attempt);
  auto is_full = context.runs.active_bytes() >= context.limits.active_bytes;
  if (kept.size() > (is_full ? 1 : attempts_kept)) {
    auto last = std::prev(kept.end());
    auto success = std::ranges::find(kept.begin(), last, v1::TASK_FINISHED,
                                     &Attempt::state);
    kept.erase(success != last ? success : kept.begin());
  }
}

void close_index(job_context& context, active_run& run, Attempt last) {
  auto& record = run.record;
  if (last.state() == v1::TASK_FINISHED)
    record.set_succeeded(record.succeeded() + 1);
  else
    add_indexes(*record.mutable_failed(), last.index(), last.index() + 1);
  if (last.exit_code() != 0)
    record.set_exit_code(last.exit_code());
  context.runs.erase_attempt(run, last.index());
  archive_attempt(context, record, std::move(last));
  context.runs.save(run);
}

void kill_attempt(job_context& context, const Attempt& attempt) {
  if (attempt.has_ended_at())
    return;
  v1::TaskID id;
  id.set_value(attempt.task_id());
  auto call = calls::kill(id);
  call.mutable_kill()->mutable_agent_id()->set_value(attempt.agent_id());
  context.commits.call(std::move(call));
}

void publish_run(job_context& context, const Run& run) {
  json_object fields{{"job", run.job()},
                     {"run", run.id()},
                     {"state", Run::State_Name(run.state())}};
  if (run.has_reason())
    fields.emplace_back("reason", run.reason());
  auto message = run.id();
  // The reason of a failure quotes its task's status.
  if (run.state() == Run::FAILED)
    message += ": " + ascii_lower(Run::Cause_Name(run.cause()));
  else if (run.has_reason() && (run.has_ended_at() || run.stopping()))
    message += ": " + run.reason();
  kit::event_details details{
    {"run", run.id()},
    {"trigger", ascii_lower(Run::Trigger_Name(run.trigger()))}};
  if (context.jobs.find(run.job())->is_temporary)
    details["temporary"] = "true";
  if (run.has_exit_code())
    details["exit_code"] = std::to_string(run.exit_code());
  kit::emit(context.commits, context.now, event_kind_of(run), std::move(fields),
            std::move(message), std::move(details));
}

std::string reason_of(Run::Cause cause) {
  switch (cause) {
    case Run::REQUESTED:
      return "its workflow was stopped";
    case Run::MISSED:
      return "it was missed, and a later time was due";
    case Run::DEADLINE:
      return "it could not start within its starting deadline";
    case Run::SUSPENDED:
      return "the job was suspended";
    case Run::UNNEEDED:
      return "it runs only after a failure";
    case Run::RESTORED:
      return "the cluster was restored from a backup, and it may have run "
             "since; retry it if it has not";
    default:
      return {};
  }
}

} // namespace agora::jobs
