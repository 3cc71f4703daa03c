// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/metronome/metronome_views.hpp"

#include "actors/frameworks/job/metronome/metronome_codec.hpp"
#include "actors/frameworks/job/model/job_schedule.hpp"
#include "runtime/calendar/utc_time.hpp"

namespace agora::jobs::metronome {

namespace {

/// Null for a time that is not set.
json_value time_view(timestamp time) {
  if (time == 0)
    return {};
  return format_utc("%FT%H:%M:%E3S+0000", std::chrono::milliseconds{time});
}

/// Clients fail on a state that Metronome lacks.
v1::TaskState known_state(const Attempt& attempt) {
  switch (attempt.state()) {
    case v1::TASK_STAGING:
    case v1::TASK_STARTING:
    case v1::TASK_FINISHED:
    case v1::TASK_KILLED:
      return attempt.state();
    default:
      return attempt.has_ended_at() ? v1::TASK_FAILED : v1::TASK_RUNNING;
  }
}

json_value task_view(const Attempt& attempt) {
  json_value task = json_object{
    {"id", attempt.task_id()},
    {"startedAt", time_view(attempt.has_started_at() ? attempt.started_at()
                                                     : attempt.launched_at())},
    {"status", v1::TaskState_Name(known_state(attempt))}};
  set_path(task, "/completedAt", time_view(attempt.ended_at()));
  return task;
}

const char* status_of(const Run& run) {
  if (run.state() == Run::WAITING)
    return "INITIAL";
  if (run.state() == Run::RUNNING)
    return run.has_started_at() ? "ACTIVE" : "STARTING";
  return run.state() == Run::SUCCEEDED ? "SUCCESS" : "FAILED";
}

json_value summary_view(const JobRecord& record) {
  return json_object{{"successCount", record.success_count()},
                     {"failureCount", record.failure_count()},
                     {"lastSuccessAt", time_view(record.last_success_at())},
                     {"lastFailureAt", time_view(record.last_failure_at())}};
}

json_value history_view(const job_call& call, const job_entry& job) {
  json_array succeeded;
  json_array failed;
  for (const auto& run : finished_runs_of(call, job.id))
    (run.state() == Run::SUCCEEDED ? succeeded : failed)
      .emplace_back(
        json_object{{"id", run.id()},
                    {"createdAt", time_view(run.created_at())},
                    {"finishedAt", time_view(run.ended_at())},
                    {"tasks", to_json_array(run.attempts(),
                                            std::mem_fn(&Attempt::task_id))}});
  return summary_view(job.record)
    .set("successfulFinishedRuns", std::move(succeeded))
    .set("failedFinishedRuns", std::move(failed));
}

bool embeds(const job_call& call, const std::string& part) {
  return std::ranges::any_of(call.query, [&](const auto& parameter) {
    return parameter.first == "embed"
           && std::ranges::count(split_words(parameter.second, ","), part) > 0;
  });
}

} // namespace

json_value run_view(const Run& run) {
  return json_object{{"id", run.id()},
                     {"jobId", to_metronome_id(run.job())},
                     {"status", status_of(run)},
                     {"createdAt", time_view(run.created_at())},
                     {"completedAt", time_view(run.ended_at())},
                     {"tasks", to_json_array(run.attempts(), task_view)}};
}

json_array schedules_view(const Job& job, timestamp now) {
  auto view = write_metronome_schedule(job);
  if (view.is_null())
    return {};
  if (const auto times = schedule_of(job.schedule(), now))
    view.set("nextRunAt", time_view(times->next_after(now).value_or(0)));
  return json_array(1, view);
}

json_value job_view(const job_call& call, const adapted_job& job) {
  auto view = write_metronome_job(job.definition);
  if (embeds(call, "schedules"))
    view.set("schedules", schedules_view(job.definition, call.view.now));
  if (embeds(call, "activeRuns"))
    view.set("activeRuns",
             to_json_array(active_runs_of(call, job.entry.id), run_view));
  if (embeds(call, "history"))
    view.set("history", history_view(call, job.entry));
  if (embeds(call, "historySummary"))
    view.set("historySummary", summary_view(job.entry.record));
  return view;
}

json_value queue_view(const job_call& call, const adapted_job& job) {
  json_array waiting;
  for (const auto number : call.view.runs.of_job(job.entry.id).active)
    if (const auto& run = call.view.runs.active_at(number); run.running() == 0)
      waiting.emplace_back(json_object{{"runId", run.record.id()}});
  if (waiting.empty())
    return {};
  return json_object{{"jobId", to_metronome_id(job.entry.id)},
                     {"runs", std::move(waiting)}};
}

} // namespace agora::jobs::metronome
