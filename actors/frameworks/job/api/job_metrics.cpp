// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/api/job_metrics.hpp"

#include "actors/frameworks/job/job_health.hpp"
#include "actors/frameworks/job/state/run_queries.hpp"
#include "actors/frameworks/job/state/succeeded_times.hpp"
#include "runtime/base/text_file.hpp"

namespace agora::jobs {

namespace {

constexpr size_t job_series_limit = 1'000;

/// Adds a series for each job whose value is not 0. Temporary jobs get none,
/// since they must raise no alert.
/// @returns the number of such jobs.
size_t add_job_series(std::vector<metric>& all, const job_context& context,
                      metric series,
                      const std::function<double(const job_entry&)>& value_of) {
  size_t count = 0;
  for (const auto& [id, job] : context.jobs.all()) {
    series.value = job.is_temporary ? 0 : value_of(job);
    // Prometheus has a label "job" of its own.
    if (series.value > 0 && ++count <= job_series_limit)
      all.emplace_back(series).labels = {{"id", id}};
  }
  return count;
}

void add_health_series(std::vector<metric>& all, const job_parts& parts,
                       const job_context& context) {
  // Suspended and waiting jobs must not crowd out those that alerts are for.
  std::map<kit::health::state, size_t> counts;
  for (const auto& [id, job] : context.jobs.all())
    if (auto health = health_of(parts, job);
        !job.is_temporary && health.is != kit::health::state::fine
        && ++counts[health.is] <= job_series_limit) {
      all.push_back({"agora_job_health", "1 for a job that is not fine.", 1});
      all.back().labels = {{"id", id}, {"state", health.name()}};
    }
}

int64_t waiting_times_of(const job_context& context) {
  int64_t count = 0;
  for (const auto& [number, backfill] : context.backfills.all())
    if (!backfill.has_reason())
      count += unstarted_of(context, backfill).waiting;
  return count;
}

} // namespace

std::vector<metric> job_metrics(const job_parts& parts,
                                const job_context& context) {
  std::vector<metric> all;
  add_health_series(all, parts, context);
  auto last_success_of = [](v1::VolumeWork::Type type) {
    return [type](const job_entry& job) {
      return job.backup && job.backup->work().type() == type
               ? static_cast<double>(job.record.last_success_at()) / 1000
               : 0;
    };
  };
  add_job_series(all, context,
                 {"agora_job_last_backup_timestamp_seconds",
                  "When a job for an app's backup last succeeded."},
                 last_success_of(v1::VolumeWork::BACKUP));
  add_job_series(all, context,
                 {"agora_job_last_trial_timestamp_seconds",
                  "When a backup of an app last passed a trial restore."},
                 last_success_of(v1::VolumeWork::VERIFY));
  auto failing = add_job_series(all, context,
                                {"agora_job_consecutive_failures",
                                 "Failed runs since the job's last success."},
                                [](const job_entry& job) {
                                  return static_cast<double>(
                                    job.record.failures_since_success());
                                });
  auto overdue
    = add_job_series(all, context,
                     {"agora_job_overdue_seconds",
                      "How long a run has been due without starting."},
                     [&](const job_entry& job) {
                       auto since
                         = overdue_since(context, job).value_or(context.now);
                       return static_cast<double>(context.now - since) / 1000;
                     });
  add_job_series(
    all, context,
    {"agora_job_missed",
     "1 if a deadline, a limit or an active run has skipped the last run."},
    [&](const job_entry& job) {
      return missed_last_run(context, job) ? 1.0 : 0.0;
    });
  auto add = [&](const std::string& name, const char* help, uint64_t value) {
    all.push_back({"agora_jobs_" + name, help, static_cast<double>(value)});
  };
  const auto& counters = context.counters;
  add("defined", "Jobs.", context.jobs.all().size());
  add("failing", "Jobs that have failed since their last success.", failing);
  add("overdue", "Jobs with a run that is due and has not started.", overdue);
  add("active_runs", "Runs that wait or run.", context.runs.active().size());
  add("backfills", "Backfills that run.", context.backfills.running_count());
  add("backfill_waiting_times", "Times that backfills have yet to start.",
      waiting_times_of(context));
  add("history_bytes", "The memory of ended runs.", context.history_bytes());
  add("attempts_launched_total", "Tasks launched.", counters.launched_attempts);
  add("attempts_failed_total", "Tasks that failed.", counters.failed_attempts);
  add("attempts_lost_total", "Tasks that the cluster lost.",
      counters.lost_attempts);
  add("attempts_preempted_total", "Tasks or gangs that were preempted.",
      counters.preempted_attempts);
  for (auto state : {Run::SUCCEEDED, Run::FAILED, Run::KILLED, Run::SKIPPED}) {
    add("runs_ended_total", "Runs that have ended.",
        counters.ended_runs.at(state));
    all.back().labels = {{"state", ascii_lower(Run::State_Name(state))}};
  }
  return all;
}

} // namespace agora::jobs
