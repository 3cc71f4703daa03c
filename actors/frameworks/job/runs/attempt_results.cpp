// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/runs/attempt_results.hpp"

#include "actors/frameworks/definition/service_id.hpp"
#include "actors/frameworks/job/planning/gang_planner.hpp"
#include "actors/frameworks/job/runs/run_lifecycle.hpp"

namespace agora::jobs {

namespace {

void count_outcome(job_context& context, const Run& run, Attempt& attempt,
                   attempt_outcome outcome) {
  auto& counters = context.counters;
  if (outcome == attempt_outcome::failed
      || outcome == attempt_outcome::timed_out) {
    attempt.set_failures(attempt.failures() + 1);
    ++counters.failed_attempts;
    auto& job = *context.jobs.find(run.job());
    job.record.set_failed_tasks_since_success(
      job.record.failed_tasks_since_success() + 1);
    context.jobs.save(job);
  } else if (outcome == attempt_outcome::preempted) {
    ++counters.preempted_attempts;
  } else if (outcome != attempt_outcome::unlogged) {
    attempt.set_losses(attempt.losses() + 1);
    ++counters.lost_attempts;
  }
}

std::string describe_failure(const Attempt& attempt, Run::Cause cause) {
  auto detail = attempt.has_message() ? attempt.message()
                                      : v1::TaskState_Name(attempt.state());
  switch (cause) {
    case Run::RESTORED:
      return reason_of(cause);
    case Run::LOST:
      return (attempt.losses() > attempt_losses_limit
                ? "its task was lost too often: "
                : "its task was lost, and the job runs at most once: ")
             + detail;
    default:
      return detail;
  }
}

/// Writes a plan into the attempt and its run, which the caller saves.
/// @returns whether the index has ended.
bool note_plan(job_context& context, Run& record, Attempt& attempt,
               attempt_outcome outcome, const attempt_plan& plan) {
  auto has_failed = plan.failure != Run::NONE;
  if ((has_failed || plan.retry_at) && !record.stopping())
    count_outcome(context, record, attempt, outcome);
  if (has_failed && !record.stopping()) {
    record.set_cause(plan.failure);
    record.set_reason(describe_failure(attempt, plan.failure));
  }
  if (plan.retry_at)
    attempt.set_retry_at(*plan.retry_at);
  return has_failed || outcome == attempt_outcome::succeeded;
}

void close_gang(job_context& context, active_run& run, Attempt culprit) {
  auto& record = run.record;
  if (record.has_reason() && !record.stopping()
      && record.cause() != Run::RESTORED)
    record.set_reason("rank " + std::to_string(culprit.index()) + ": "
                      + record.reason());
  for (const auto& [rank, member] : std::map{run.attempts})
    if (rank != culprit.index())
      close_index(context, run, member);
  // The last one gives the run its exit code.
  close_index(context, run, std::move(culprit));
}

void retry_gang(job_context& context, active_run& run, const Attempt& culprit) {
  for (auto& [rank, member] : std::map{run.attempts}) {
    member.set_failures(culprit.failures());
    member.set_losses(culprit.losses());
    member.set_retry_at(culprit.retry_at());
    kill_attempt(context, member);
    context.runs.put_attempt(run, std::move(member));
  }
}

} // namespace

void conclude_attempt(job_context& context, const Job& job, active_run& run,
                      Attempt attempt, attempt_outcome outcome) {
  auto plan = plan_attempt(job, run.record, attempt, outcome, context.now);
  if (note_plan(context, run.record, attempt, outcome, plan))
    close_index(context, run, std::move(attempt));
  else
    context.runs.put_attempt(run, std::move(attempt));
}

void conclude_gang(job_context& context, const Job& job, active_run& run) {
  auto verdict = judge_gang(run.attempts);
  if (!verdict)
    return;
  auto outcome = verdict->outcome;
  if (outcome == attempt_outcome::never_started && run.is_gang_unlogged)
    outcome = attempt_outcome::unlogged;
  // After a restore, nobody knows what has become of the missing ranks.
  if (run.attempts.size() < run.record.count())
    outcome = attempt_outcome::forgotten;
  auto culprit = run.attempts.at(verdict->rank);
  auto plan = plan_attempt(job, run.record, culprit, outcome, context.now);
  context.commits.atomically([&] {
    if (note_plan(context, run.record, culprit, outcome, plan))
      close_gang(context, run, culprit);
    else if (plan.retry_at)
      retry_gang(context, run, culprit);
  });
}

std::optional<timestamp> time_out_unreachable(job_context& context,
                                              const Job& job, active_run& run) {
  if (!job.at_most_once() || job.timeout_seconds() <= 0)
    return std::nullopt;
  // By then, an agent that is only cut off has stopped the task itself.
  auto allowed = service::milliseconds_of(
    job.timeout_seconds() + job.task().task_kill_grace_period_seconds());
  std::optional<timestamp> next_due;
  std::vector<Attempt> overdue;
  for (const auto& [index, attempt] : run.attempts) {
    if (attempt.state() != v1::TASK_UNREACHABLE)
      continue;
    auto due = std::max(attempt.launched_at(), attempt.started_at()) + allowed;
    if (due <= context.now)
      overdue.push_back(attempt);
    else
      next_due = std::min(due, next_due.value_or(due));
  }
  for (auto& attempt : overdue) {
    attempt.set_message("its timeout has passed on the unreachable agent "
                        + attempt.host());
    context.commits.atomically([&] {
      note_plan(context, run.record, attempt, attempt_outcome::timed_out,
                {.failure = Run::TIMEOUT});
      if (job.has_gang())
        close_gang(context, run, attempt);
      else
        close_index(context, run, attempt);
    });
    if (job.has_gang())
      return std::nullopt;
  }
  return next_due;
}

} // namespace agora::jobs
