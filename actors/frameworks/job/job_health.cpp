// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/job_health.hpp"

#include "actors/frameworks/job/job_explanation.hpp"
#include "actors/frameworks/job/job_parts.hpp"
#include "actors/frameworks/job/state/run_queries.hpp"
#include "actors/frameworks/kit/api_event.hpp"

namespace agora::jobs {

namespace {

/// Why the job's last run has failed, or a task that has not succeeded since.
/// Nothing if there is no such failure.
std::optional<std::string> open_failure_of(const job_context& context,
                                           const job_entry& job) {
  const auto& own = context.runs.of_job(job.id);
  std::optional<std::string> found;
  for (auto number : own.active)
    for (const auto& [index, attempt] : context.runs.active_at(number).attempts)
      if (attempt.failures() > 0 && attempt.has_retry_at())
        return ": " + attempt.message();
      else if (attempt.failures() > 0)
        found.emplace();
  if (job.record.failures_since_success() == 0)
    return found;
  for (auto number = own.ended.rbegin(); number != own.ended.rend(); ++number)
    if (const auto& entry = context.runs.all().at(*number);
        entry.state == Run::FAILED)
      return ": " + entry.record().reason();
  return "";
}

/// A run that cannot go on without a user, or the return of an agent.
std::string stranded_run_of(const job_context& context, const job_entry& job) {
  for (auto number : context.runs.of_job(job.id).active) {
    const auto& run = context.runs.active_at(number);
    for (const auto& [index, attempt] : run.attempts)
      if (attempt.state() == v1::TASK_UNREACHABLE && !attempt.has_retry_at())
        return "run " + run.record.id() + " " + unreachable_wait_of(attempt);
  }
  return {};
}

/// What keeps a job that is due from starting.
std::string start_obstacle_of(const job_parts& parts, const job_entry& job) {
  const auto& runs = parts.context.runs;
  for (auto number : runs.of_job(job.id).active)
    if (const auto& run = runs.active_at(number).record;
        !run.has_started_at() && !run.has_backfill())
      return "run " + run.id() + " " + waiting_reason(parts, run.id());
  if (!job.schedule_error.empty())
    return "its schedule cannot be used: " + job.schedule_error;
  return "a planned time has no run yet";
}

} // namespace

std::optional<Run> missed_last_run(const job_context& context,
                                   const job_entry& job) {
  const auto& own = context.runs.of_job(job.id);
  if (own.ended.empty() || job.suspended)
    return std::nullopt;
  const auto& last = context.runs.all().at(*own.ended.rbegin());
  if (last.state != Run::SKIPPED)
    return std::nullopt;
  auto run = last.record();
  auto is_blocked = run.cause() == Run::OVERLAP && !own.active.empty()
                    && *own.active.begin() < last.number;
  if (is_blocked || run.cause() == Run::DEADLINE || run.cause() == Run::LIMIT)
    return run;
  return std::nullopt;
}

kit::health health_of(const job_parts& parts, const job_entry& job) {
  using enum kit::health::state;
  const auto& context = parts.context;
  const auto& active = context.runs.of_job(job.id).active;
  auto failed_runs = job.record.failures_since_success();
  auto restarts
    = std::max(job.record.failed_tasks_since_success(), failed_runs);
  for (auto number : active)
    if (const auto& id = context.runs.active_at(number).record.id();
        parts.queue.never_fits(id))
      return {never_fits, restarts, parts.queue.explain(id)};
  if (auto stranded = stranded_run_of(context, job); !stranded.empty())
    return {overdue, restarts, stranded};
  if (job.suspended)
    return {halted, restarts, "it is suspended"};
  if (auto missed = missed_last_run(context, job))
    return {overdue, restarts, "its last run was skipped: " + missed->reason()};
  auto due = overdue_since(context, job);
  // A run whose tasks fail before they start is not late, but crashing.
  if (auto failure
      = restarts > 0 ? open_failure_of(context, job) : std::nullopt)
    return {crashing, restarts, "it has failed" + *failure};
  if (!due)
    return {fine, 0, {}};
  if (context.now - *due <= overdue_after && job.schedule_error.empty())
    return {waiting, restarts, start_obstacle_of(parts, job)};
  return {overdue, restarts,
          "it has been due since " + kit::format_time(*due) + ": "
            + start_obstacle_of(parts, job)};
}

} // namespace agora::jobs
