// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/planning/attempt_planner.hpp"

#include "actors/frameworks/definition/service_id.hpp"
#include "actors/frameworks/kit/task_end.hpp"
#include "runtime/contract/backup_jobs.hpp"
#include "runtime/validation/agent_needs.hpp"

#include <algorithm>
#include <cmath>

namespace agora::jobs {

namespace {

using v1::TaskStatus;

timestamp backoff_delay(double first, double factor, double longest,
                        uint32_t earlier) {
  return first > 0 ? service::milliseconds_of(
           std::min(first * std::pow(factor, earlier), longest))
                   : 0;
}

/// A launch that the master has refused may be refused again and again, and so
/// counts as a loss. These never reached it.
bool is_unlogged(const TaskStatus& update) {
  return update.reason() == TaskStatus::REASON_TASK_UNKNOWN
         || update.reason() == TaskStatus::REASON_MASTER_DISCONNECTED;
}

attempt_outcome outcome_of_end(const Attempt& attempt,
                               const TaskStatus& update) {
  if (!wrong_architecture_of(update).empty())
    return attempt_outcome::never_started;
  auto how = kit::classify_end(update);
  if (how != kit::task_end::finished
      && update.reason() == TaskStatus::REASON_MAX_COMPLETION_TIME_REACHED)
    return attempt_outcome::timed_out;
  switch (how) {
    case kit::task_end::finished:
      return attempt_outcome::succeeded;
    case kit::task_end::failed:
      return attempt_outcome::failed;
    case kit::task_end::preempted:
      return attempt_outcome::preempted;
    case kit::task_end::killed:
      // This reason hides the cause, which may be a shutdown of the machine.
      if (update.reason() != TaskStatus::REASON_TASK_KILLED_DURING_LAUNCH)
        return attempt_outcome::failed;
      break;
    case kit::task_end::never_started:
      if (attempt.has_started_at())
        break;
      return is_unlogged(update) ? attempt_outcome::unlogged
                                 : attempt_outcome::never_started;
    case kit::task_end::lost:
      break;
  }
  return attempt_outcome::lost;
}

attempt_plan plan_replacement(const Attempt& attempt, timestamp now) {
  constexpr double longest_seconds = 60;
  if (attempt.losses() >= attempt_losses_limit)
    return {.failure = Run::LOST};
  if (attempt.losses() == 0)
    return {now};
  return {now + backoff_delay(0.25, 2, longest_seconds, attempt.losses() - 1)};
}

attempt_plan plan_retry(const Job& job, const Run& run, const Attempt& attempt,
                        Run::Cause cause, timestamp now) {
  auto at = now
            + backoff_delay(job.backoff_seconds(), job.backoff_factor(),
                            job.max_launch_delay_seconds(), attempt.failures());
  auto deadline = service::milliseconds_of(job.retry_deadline_seconds());
  auto since = run.has_retried_at() ? run.retried_at() : run.created_at();
  // A manual backup is not retried, so its error is shown at once.
  auto is_awaited = job.task().has_backup() && run.trigger() == Run::MANUAL;
  auto is_stored = job.task().has_backup()
                   && attempt.exit_code() == backup_jobs::suspect_status;
  if (is_awaited || is_stored || attempt.failures() >= job.retries()
      || (deadline > 0 && at > since + deadline))
    return {.failure = cause};
  return {at};
}

} // namespace

attempt_outcome outcome_of(const Attempt& attempt, const TaskStatus& update,
                           bool predates_restore) {
  switch (update.state()) {
    case v1::TASK_STAGING:
    case v1::TASK_STARTING:
    case v1::TASK_RUNNING:
    case v1::TASK_KILLING:
      return attempt_outcome::alive;
    case v1::TASK_FINISHED:
    case v1::TASK_FAILED:
    case v1::TASK_KILLED:
    case v1::TASK_ERROR:
      return outcome_of_end(attempt, update);
    default:
      break;
  }
  if (predates_restore)
    return attempt_outcome::forgotten;
  if (update.state() == v1::TASK_UNREACHABLE)
    return attempt_outcome::unreachable;
  return outcome_of_end(attempt, update);
}

attempt_plan plan_attempt(const Job& job, const Run& run,
                          const Attempt& attempt, attempt_outcome outcome,
                          timestamp now) {
  switch (outcome) {
    case attempt_outcome::alive:
    case attempt_outcome::succeeded:
      break;
    case attempt_outcome::failed:
      return plan_retry(job, run, attempt, Run::TASK_FAILED, now);
    case attempt_outcome::timed_out:
      return plan_retry(job, run, attempt, Run::TIMEOUT, now);
    case attempt_outcome::never_started:
      return plan_replacement(attempt, now);
    case attempt_outcome::unlogged:
      return {now};
    case attempt_outcome::preempted:
      return job.at_most_once() ? attempt_plan{.failure = Run::LOST}
                                : attempt_plan{now};
    case attempt_outcome::gang_broken:
    case attempt_outcome::lost:
      return job.at_most_once() ? attempt_plan{.failure = Run::LOST}
                                : plan_replacement(attempt, now);
    case attempt_outcome::unreachable:
      return job.at_most_once() ? attempt_plan{}
                                : plan_replacement(attempt, now);
    case attempt_outcome::forgotten:
      return {.failure = Run::RESTORED};
  }
  return {};
}

} // namespace agora::jobs
