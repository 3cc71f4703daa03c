// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/api/job_views.hpp"

#include "actors/frameworks/job/model/step_values.hpp"
#include "actors/frameworks/job/state/index_set.hpp"
#include "actors/frameworks/job/state/succeeded_times.hpp"
#include "actors/frameworks/kit/api_event.hpp"
#include "runtime/contract/backup_jobs.hpp"

#include <algorithm>

namespace agora::jobs::native {

namespace {

void put_time(json_value& object, std::string_view key, timestamp time) {
  if (time != 0)
    object.set(key, kit::format_time(time));
}

void put_text(json_value& object, std::string_view key,
              const std::string& text) {
  if (!text.empty())
    object.set(key, text);
}

/// `Record` is a run or an attempt.
template <class Record>
void put_outcome(json_value& object, const Record& record) {
  put_time(object, "startedAt", record.started_at());
  put_time(object, "endedAt", record.ended_at());
  if (record.has_exit_code())
    object.set("exitCode", record.exit_code());
}

json_value attempt_view(const Attempt& attempt) {
  json_value view = json_object{{"taskId", attempt.task_id()},
                                {"index", attempt.index()},
                                {"number", attempt.number()},
                                {"state", v1::TaskState_Name(attempt.state())},
                                {"agentId", attempt.agent_id()},
                                {"host", attempt.host()}};
  put_time(view, "launchedAt", attempt.launched_at());
  put_outcome(view, attempt);
  put_time(view, "retryAt", attempt.retry_at());
  put_text(view, "message", attempt.message());
  if (attempt.has_cause())
    view.set("cause", v1::TaskCause::Kind_Name(attempt.cause()));
  put_text(view, "imageDigest", attempt.image_digest());
  return view;
}

json_value array_view(const job_context& context, const Run& run) {
  auto counts = progress_of(context, run);
  json_value view = json_object{{"count", run.count()},
                                {"waiting", counts.waiting},
                                {"running", counts.running},
                                {"succeeded", counts.succeeded},
                                {"failed", counts.failed}};
  put_text(view, "failedIndexes", format_indexes(run.failed()));
  return view;
}

json_value parameters_view(const parameter_map& parameters) {
  const std::map<std::string, std::string> sorted{parameters.begin(),
                                                  parameters.end()};
  return json_object(sorted.begin(), sorted.end());
}

void put_recent_runs(json_value& view, const job_call& call,
                     const std::string& job) {
  auto page = list_runs(call.view, {.job = job, .limit = 10});
  if (!page->runs.empty())
    view.set("lastRun", run_view(call, page->runs.front()));
  view.set("recentStates", to_json_array(page->runs, [](const Run& run) {
             return Run::State_Name(run.state());
           }));
}

json_value backup_view(const service::BackupJob& job,
                       const std::string& lineage) {
  json_object volumes;
  for (const auto& volume : job.work().volumes())
    volumes.emplace_back(volume.name(), volume.persistence_id());
  return json_object{{"role", job.app().role()},
                     {"instance", job.work().instance()},
                     {"isDump", job.app().backup().has_command()},
                     {"isIdle", job.is_idle()},
                     {"lineage", lineage},
                     {"lineages", to_json_array(job.lineages())},
                     {"timeoutSeconds", job.app().backup().timeout_seconds()},
                     {"volumes", std::move(volumes)}};
}

} // namespace

json_value plan_view(const Job& job, const schedule& times, timestamp after,
                     size_t count) {
  json_array next;
  for (auto time = times.next_after(after); time && next.size() < count;
       time = times.next_after(*time))
    next.emplace_back(kit::format_time(*time));
  json_value view = json_object{{"id", job.id()},
                                {"suspended", job.suspended()},
                                {"after", to_json_array(job.after())},
                                {"nextTimes", std::move(next)}};
  if (job.once())
    view.set("once", true);
  if (handles_failure(job.trigger()))
    view.set("trigger", job.trigger() == Job::FAILURE ? "failure" : "always");
  const auto& zone = job.schedule().timezone();
  put_text(view, "schedule",
           job.schedule().cron() + job.schedule().repeat()
             + (zone.empty() ? "" : " " + zone));
  put_text(view, "timezone", zone);
  return view;
}

json_value job_view(const job_call& call, const job_entry& job, size_t times) {
  const auto& record = job.record;
  auto view = plan_view(job.definition(), job.times,
                        std::max(call.view.now, record.planned_until()), times);
  view.set("health", health_of(call.parts, job).as_json());
  view.set("activeRuns", call.view.runs.of_job(job.id).active.size());
  view.set("successCount", record.success_count());
  view.set("failureCount", record.failure_count());
  view.set("skipCount", record.skip_count());
  put_time(view, "lastSuccessAt", record.last_success_at());
  put_time(view, "lastFailureAt", record.last_failure_at());
  put_recent_runs(view, call, job.id);
  if (job.backup && job.backup->has_work())
    view.set("backup", backup_view(*job.backup, job.record.lineage()));
  return view;
}

json_value definition_view(const Job& job, const service::task_scope& scope) {
  auto view = short_form(job);
  // Without a role, a lone accepted one could be read as the role.
  if (job.task().role() == scope.role
      && job.task().accepted_resource_roles_size() != 1)
    view.take("role");
  return view;
}

json_value run_view(const job_call& call, const Run& run) {
  json_value view = json_object{{"id", run.id()},
                                {"job", run.job()},
                                {"workflow", run.workflow()},
                                {"trigger", Run::Trigger_Name(run.trigger())},
                                {"state", Run::State_Name(run.state())}};
  if (run.cause() != Run::NONE)
    view.set("cause", Run::Cause_Name(run.cause()));
  put_text(view, "reason", run.reason());
  if (!has_ended(run.state()))
    put_text(view, "reason", waiting_reason(call.parts, run.id()));
  put_time(view, "plannedAt", run.planned_at());
  put_time(view, "createdAt", run.created_at());
  put_time(view, "retriedAt", run.retried_at());
  put_outcome(view, run);
  put_text(view, "backfill", run.backfill());
  if (run.started_late())
    view.set("startedLate", true);
  if (run.has_count())
    view.set("array", array_view(call.view, run));
  return view;
}

void put_outputs(json_value& view, const Run& run) {
  if (!run.outputs().empty())
    view.set("outputs", parameters_view(run.outputs()));
  if (!run.missing_inputs().empty())
    view.set("missingInputs", parameters_view(run.missing_inputs()));
}

/// A viewer reads no parameter, but must see what has become of a restore.
void put_restore(json_value& view, const Run& run) {
  if (view["job"].text().find(backup_jobs::restore) == std::string::npos)
    return;
  auto given = [&](const char* name) {
    auto found = run.parameters().find(name);
    return found == run.parameters().end() ? "" : found->second;
  };
  view.set("restores", json_object{{"backup", given("BACKUP")},
                                   {"transfer", given("TRANSFER")},
                                   {"returns", !given("RETURNS").empty()}});
}

json_value full_run_view(const job_call& call, const Run& run) {
  auto view = run_view(call, run);
  view.set("parameters", parameters_view(run.parameters()));
  put_restore(view, run);
  put_outputs(view, run);
  view.set("frameworkId", call.view.framework_id);
  view.set("attempts", to_json_array(run.attempts(), attempt_view));
  return view;
}

json_value workflow_view(const job_call& call, const Workflow& workflow) {
  std::vector<Workflow::Step> steps{workflow.steps().begin(),
                                    workflow.steps().end()};
  std::ranges::stable_sort(steps, {}, [](const Workflow::Step& step) {
    return step.has_number() ? step.number() : UINT64_MAX;
  });
  json_value view = json_object{{"id", workflow.id()},
                                {"state", Run::State_Name(workflow.state())}};
  put_text(view, "reason", workflow.reason());
  if (workflow.has_culprit())
    view.set("culprit", step_view(call.view, workflow, workflow.culprit()));
  put_time(view, "plannedAt", workflow.planned_at());
  put_time(view, "endedAt", workflow.ended_at());
  view.set("parameters", parameters_view(workflow.parameters()));
  view.set("steps", to_json_array(steps, [&](const Workflow::Step& step) {
             return step_view(call.view, workflow, step);
           }));
  view.set("omittedSteps", workflow.omitted_steps());
  view.set("pending", to_json_array(pending_jobs(call.view, workflow.id())));
  return view;
}

json_value step_view(const job_context& context, const Workflow& workflow,
                     const Workflow::Step& step) {
  json_value view
    = json_object{{"job", step.job()},
                  {"state", step.has_number() || has_ended(step.state())
                              ? Run::State_Name(step.state())
                              : "PENDING"}};
  if (step.has_number())
    view.set("run", run_id_in_workflow(context, step.job(), workflow.id(),
                                       workflow.planned_at()));
  if (step.cause() != Run::NONE)
    view.set("cause", Run::Cause_Name(step.cause()));
  put_text(view, "reason", step.reason());
  if (step.has_exit_code())
    view.set("exitCode", step.exit_code());
  return view;
}

json_value backfill_view(const job_context& context, const Backfill& backfill) {
  auto failure_view = [&](const Backfill::Failure& failure) {
    return json_object{
      {"plannedAt", kit::format_time(failure.planned_at())},
      {"workflow", workflow_at(backfill, failure.planned_at())},
      {"reason", failure.reason()}};
  };
  auto unstarted = unstarted_of(context, backfill);
  json_value view = json_object{
    {"id", backfill.id()},
    {"job", backfill.job()},
    {"from", kit::format_time(backfill.from())},
    {"to", kit::format_time(backfill.to())},
    {"timezone", backfill.timezone().empty() ? "UTC" : backfill.timezone()},
    {"parallelism", backfill.parallelism()},
    {"rerun", backfill.rerun()},
    {"state", Run::State_Name(backfill.state())},
    {"total", backfill.total()},
    {"waiting", unstarted.waiting},
    {"running", backfill.running_size()},
    {"succeeded", backfill.succeeded()},
    {"failed", backfill.failed()},
    {"skipped", unstarted.skipped},
    {"failures", to_json_array(backfill.failures(), failure_view)}};
  put_text(view, "reason", backfill.reason());
  put_time(view, "createdAt", backfill.created_at());
  put_time(view, "endedAt", backfill.ended_at());
  return view;
}

} // namespace agora::jobs::native
