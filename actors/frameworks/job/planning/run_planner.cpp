// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/planning/run_planner.hpp"

#include "actors/frameworks/job/model/job_codec.hpp"
#include "actors/frameworks/job/planning/prerequisite_planner.hpp"
#include "actors/frameworks/job/state/index_set.hpp"
#include "actors/frameworks/job/state/run_id.hpp"

#include <algorithm>

namespace agora::jobs {

namespace {

bool may_have_started(const active_run& run) {
  auto is_dropped = [](const Attempt& attempt) {
    return attempt.state() == v1::TASK_DROPPED;
  };
  return run.record.has_started_at() || !run.record.failed().bounds().empty()
         || !std::ranges::all_of(run.record.attempts(), is_dropped)
         || !std::ranges::all_of(run.attempts, [&](const auto& entry) {
              return is_dropped(entry.second);
            });
}

bool awaits_earlier_run(const job_context& context, const Job& job,
                        const Run& run) {
  if (job.overlap() == Job::ALLOW || run.ignores_overlap()
      || run.state() != Run::WAITING)
    return false;
  // A later run may have started under another rule. The runs of a backfill go
  // last, so that they delay a planned run by one run at most.
  return std::ranges::any_of(
    context.runs.of_job(run.job()).active, [&](uint64_t number) {
      const auto& other = context.runs.active_at(number).record;
      return other.state() == Run::RUNNING
             || std::pair(other.has_backfill(), number)
                  < std::pair(run.has_backfill(), run.number());
    });
}

/// Each index that awaits a retry has a record, so an array that only fails
/// must not go through all of its indexes first.
bool has_too_many_retries(const job_context& context, const active_run& run) {
  constexpr size_t retries_limit = 1'000;
  auto is_full = context.runs.active_bytes() >= context.limits.active_bytes / 2;
  return run.retries.size() >= (is_full ? 1 : retries_limit);
}

bool has_waiting_indexes(const Run& run) {
  return !run.stopping() && !run.waiting().bounds().empty()
         && run.failed().bounds_size() < 2 * failed_ranges_limit;
}

} // namespace

bool is_planned_run(const Run& run) {
  return run.trigger() != Run::MANUAL && !run.has_backfill()
         && !run.has_retried_at() && parse_planned_id(run.workflow());
}

bool gives_way(const job_context& context, const active_run& run) {
  auto has_failed = [](const auto& entry) {
    return entry.second.failures() > 0;
  };
  const auto& record = run.record;
  // A planned run would not do the work that a user has asked for.
  auto is_own_work = record.has_backfill() || record.has_retried_at()
                     || !record.parameters().empty()
                     || !record.arguments().empty();
  if (is_own_work || record.stopping()
      || context.jobs.find(run.record.job())->overlap != Job::FORBID
      || std::ranges::none_of(run.attempts, has_failed))
    return false;
  auto job = context.definition_of(run.record);
  // With `catchUp: all`, no time stands in for another.
  return job.retries() == unlimited_retries
         && job.schedule().catch_up() != Schedule::ALL;
}

bool has_planned_successor(const job_context& context, const Run& run) {
  return std::ranges::any_of(
    context.runs.of_job(run.job()).active, [&](uint64_t number) {
      const auto& other = context.runs.active_at(number).record;
      return other.state() == Run::WAITING && !other.stopping()
             && is_planned_run(other);
    });
}

size_t launchable_tasks(const job_context& context, const Job& job,
                        const active_run& run) {
  if (job.has_gang())
    return job.gang();
  size_t count = std::distance(
    run.retries.begin(), run.retries.upper_bound({context.now, UINT32_MAX}));
  if (has_waiting_indexes(run.record) && !has_too_many_retries(context, run))
    count += count_indexes(run.record.waiting());
  const size_t most = job.array().parallelism();
  return most > 0 ? std::min(count, most - std::min(most, run.running()))
                  : count;
}

run_plan plan_run(const job_context& context, const Job& job,
                  const active_run& run) {
  using step = run_plan::step;
  const auto& record = run.record;
  auto has_more = has_waiting_indexes(record);
  if (!has_more && run.attempts.empty())
    return {step::end};
  // A gang is launched whole, so any task of it that is left holds it up.
  auto parallelism = job.has_gang() ? 1 : job.array().parallelism();
  if (record.stopping() || (parallelism > 0 && run.running() >= parallelism))
    return {step::await_tasks};
  std::optional<timestamp> wake_at;
  if (record.has_start_by() && !record.behind_backfill()
      && !may_have_started(run)) {
    if (context.now > record.start_by())
      return {step::expire};
    wake_at = record.start_by() + 1;
  }
  if (!prerequisite_wait(context, run).empty())
    return {step::await_prerequisites, 0, wake_at};
  if (awaits_earlier_run(context, job, record))
    return {step::await_earlier_run, 0, wake_at};
  if (!run.retries.empty()) {
    auto [at, index] = *run.retries.begin();
    if (at <= context.now)
      return {step::launch, index, wake_at};
    wake_at = std::min(at, wake_at.value_or(at));
  }
  if (has_more && !has_too_many_retries(context, run))
    return {step::launch, record.waiting().bounds(0), wake_at};
  return {run.retries.empty() ? step::await_tasks : step::await_retry, 0,
          wake_at};
}

} // namespace agora::jobs
