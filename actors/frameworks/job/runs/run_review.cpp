// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/runs/run_review.hpp"

#include "actors/frameworks/job/planning/input_planner.hpp"
#include "actors/frameworks/job/runs/attempt_results.hpp"
#include "actors/frameworks/job/runs/once_runs.hpp"
#include "actors/frameworks/job/runs/run_lifecycle.hpp"
#include "actors/frameworks/job/state/index_set.hpp"

namespace agora::jobs {

namespace {

std::string failure_reason(const Job& job, const Run& run) {
  if (!job.has_array())
    return run.reason();
  auto text = std::to_string(count_indexes(run.failed())) + " of "
              + std::to_string(run.count()) + " indexes failed";
  if (auto left = count_indexes(run.waiting()); left > 0)
    text += ", so " + std::to_string(left) + " were not started";
  return text + ": " + run.reason();
}

void conclude_run(job_context& context, const Run& run) {
  // Its tasks may have finished long before, while their agent or the scheduler
  // was away. Only a user's kill also stops the jobs after such a run.
  auto was_done
    = run.cause() == Run::REPLACED && run.succeeded() == run.count();
  if (run.stopping() && !was_done)
    end_run(context, run, Run::KILLED, run.cause(), run.reason());
  else if (run.failed().bounds().empty())
    end_run(context, run, Run::SUCCEEDED);
  else
    end_run(context, run, Run::FAILED, run.cause(),
            failure_reason(context.definition_of(run), run));
}

void give_up_index(job_context& context, active_run& run, uint32_t index) {
  context.commits.atomically([&] {
    close_index(context, run, run.attempts.at(index));
  });
}

/// Before its timeout, only a user gives up the unreachable task of an
/// atMostOnce job.
void give_up_unreachable(job_context& context, active_run& run) {
  for (auto next = run.attempts.begin(); next != run.attempts.end();)
    if (const auto& attempt = (next++)->second;
        attempt.state() == v1::TASK_UNREACHABLE)
      give_up_index(context, run, attempt.index());
}

/// A retry that is running may still succeed, so it is not killed.
void give_way(job_context& context, active_run& run) {
  run.record.set_cause(Run::TASK_FAILED);
  run.record.set_reason("it was retried until the next planned run was due");
  cancel_retries(context, run);
}

/// Its launches were all dropped, so their indexes have not failed.
void expire_run(job_context& context, active_run& run) {
  while (!run.attempts.empty())
    context.commits.atomically([&] {
      auto index = run.attempts.begin()->first;
      add_indexes(*run.record.mutable_waiting(), index, index + 1);
      archive_attempt(context, run.record, run.attempts.at(index));
      context.runs.erase_attempt(run, index);
      context.runs.save(run);
    });
  context.commits.atomically([&] {
    end_run(context, run.record, Run::SKIPPED, Run::DEADLINE);
  });
}

/// Sizes a waiting run's array, or fails the run for a value that it lacks.
/// @returns whether the run has ended.
bool review_inputs(job_context& context, const Job& job, active_run& run) {
  auto& record = run.record;
  // The run is saved with its launch or its end.
  *record.mutable_missing_inputs() = find_missing_inputs(job, record);
  auto count = plan_indexes(job, record);
  if (!count) {
    context.commits.atomically([&] {
      end_run(context, record, Run::FAILED, Run::INPUT, text_of(count.error()));
    });
  } else if (job.has_array()
             && (!record.has_count() || record.count() != *count)) {
    record.set_count(*count);
    reset_indexes(record, *count);
    context.runs.save(run);
  }
  return !count;
}

} // namespace

run_plan review_run(job_context& context, active_run& run) {
  auto& record = run.record;
  const auto& job = *context.jobs.find(record.job());
  if (record.state() == Run::WAITING
      && record.version() != job.record.version()) {
    use_present_definition(job, record);
    context.runs.save(run);
    context.changed_jobs.insert(job.id);
  }
  if (record.state() == Run::WAITING && !record.stopping()
      && review_prerequisites(context, run))
    return {run_plan::step::end};
  if (record.stopping() && record.cause() == Run::REQUESTED)
    give_up_unreachable(context, run);
  auto definition = context.definition_of(record);
  if (record.state() == Run::WAITING && !record.stopping()
      && review_inputs(context, definition, run))
    return {run_plan::step::end};
  auto timeout_at = time_out_unreachable(context, definition, run);
  if (definition.has_gang())
    conclude_gang(context, definition, run);
  if (record.stopping())
    cancel_retries(context, run);
  else if (!run.retries.empty() && gives_way(context, run)
           && has_planned_successor(context, record))
    give_way(context, run);
  auto plan = plan_run(context, definition, run);
  if (timeout_at)
    plan.wake_at = std::min(*timeout_at, plan.wake_at.value_or(*timeout_at));
  if (plan.what == run_plan::step::expire)
    expire_run(context, run);
  else if (plan.what == run_plan::step::end)
    context.commits.atomically([&] {
      conclude_run(context, record);
    });
  return plan;
}

void review_job(job_context& context, job_entry& job) {
  const auto& active = context.runs.of_job(job.id).active;
  if (!active.empty())
    context.changed_runs.insert(
      context.runs.active_at(*active.begin()).record.id());
  // The oldest run outside of backfills goes before those that wait in one.
  for (auto number : active)
    if (const auto& run = context.runs.active_at(number).record;
        !run.has_backfill()) {
      context.changed_runs.insert(run.id());
      break;
    }
  if (job.versions.size() == 1)
    return;
  std::set used{job.record.version()};
  for (auto number : active)
    used.insert(context.runs.active_at(number).record.version());
  for (auto next = job.versions.begin(); next != job.versions.end();)
    if (auto version = (next++)->first; !used.contains(version))
      context.jobs.erase_version(job, version);
}

void cancel_retries(job_context& context, active_run& run) {
  while (!run.retries.empty())
    give_up_index(context, run, run.retries.begin()->second);
}

void shorten_backoffs(job_context& context, active_run& run) {
  for (const auto& [at, index] : std::set{run.retries}) {
    auto attempt = run.attempts.at(index);
    auto since = attempt.has_ended_at() ? attempt.ended_at() : at;
    if (since <= context.now)
      continue;
    attempt.set_retry_at(context.now + at - since);
    if (attempt.has_ended_at())
      attempt.set_ended_at(context.now);
    context.runs.put_attempt(run, std::move(attempt));
    context.changed_runs.insert(run.record.id());
  }
}

} // namespace agora::jobs
