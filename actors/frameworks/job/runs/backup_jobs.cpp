// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/runs/backup_jobs.hpp"

#include "actors/frameworks/job/model/job_codec.hpp"
#include "actors/frameworks/job/planning/backup_runs.hpp"
#include "actors/frameworks/job/runs/job_deployment.hpp"
#include "runtime/contract/backup_jobs.hpp"
#include "runtime/validation/volume_work.hpp"

namespace agora::jobs {

namespace {

/// @param mem What it needs besides restic.
service::App restic_task(service::App task, const service::Backup& rule,
                         double mem = 0) {
  constexpr double restic_cpus = 0.1;
  constexpr double mem_burst = 4;
  task.set_cpus(restic_cpus);
  task.set_mem(mem + rule.mem());
  task.mutable_resource_limits()->set_mem(mem + mem_burst * rule.mem());
  auto secret = backup_jobs::secret_prefix + rule.to();
  (*task.mutable_secret_env())[repository_variable] = secret;
  (*task.mutable_secrets())[secret].set_source(secret);
  // The empty key marks the job as the app's; no user's job can have it.
  task.mutable_backup()->Clear();
  return task;
}

Job trial_definition(const service::BackupJob& wanted, findings& found) {
  const auto& rule = wanted.app().backup();
  Job job;
  job.set_id(wanted.id());
  *job.mutable_task() = wanted.copy();
  // Its JSON has only those keys of the app that jobs have too.
  job = read_job(write_job(job), "", found);
  *job.mutable_task() = restic_task(job.task(), rule, job.task().mem());
  *job.mutable_task()->mutable_init() = wanted.copy().init();
  job.set_timeout_seconds(rule.timeout_seconds());
  (*job.mutable_parameters())["BACKUP"] = "";
  if (rule.verify().has_schedule()) {
    job.mutable_schedule()->set_cron(rule.verify().schedule());
    job.mutable_schedule()->set_timezone(rule.timezone());
  }
  return job;
}

Job backup_definition(const service::BackupJob& wanted) {
  constexpr double retry_pause_seconds = 10;
  const auto& rule = wanted.app().backup();
  Job job;
  job.set_id(wanted.id());
  *job.mutable_task() = restic_task(wanted.app(), rule);
  job.mutable_task()->set_cmd(volume_work_command);
  job.set_timeout_seconds(rule.timeout_seconds());
  job.set_high_priority(true);
  if (wanted.work().type() == v1::VolumeWork::BACKUP) {
    (*job.mutable_parameters())["ACCEPT"] = "";
    job.set_retries(2);
    job.set_backoff_seconds(retry_pause_seconds);
    if (rule.has_schedule()) {
      job.mutable_schedule()->set_cron(rule.schedule());
      job.mutable_schedule()->set_timezone(rule.timezone());
    }
    return job;
  }
  for (const auto* name :
       {"APP", "AGENT", "BACKUP", "TRANSFER", "SOURCES", "RETURNS"})
    (*job.mutable_parameters())[name] = "";
  auto only_reads = wanted.work().type() == v1::VolumeWork::LIST;
  job.set_overlap(only_reads ? Job::ALLOW : Job::REPLACE);
  // A second attempt would find half of the data, and could load rows twice.
  job.set_at_most_once(!only_reads);
  if (wanted.work().type() == v1::VolumeWork::FEED)
    job.add_after(sibling_job(wanted, backup_jobs::restore));
  return job;
}

} // namespace

status define_backup_job(job_context& context,
                         const service::BackupJob& wanted) {
  if (const auto* stored = context.jobs.find(wanted.id())) {
    if (!stored->backup)
      return fail(errc::conflict, "another job has the id " + wanted.id());
    if (stored->backup->SerializeAsString() == wanted.SerializeAsString())
      return {};
  }
  findings found;
  job_change change{{{wanted.has_copy() ? trial_definition(wanted, found)
                                        : backup_definition(wanted)}}};
  auto plan = plan_deployment(context, change, found);
  if (!plan)
    return plan.error();
  apply_deployment(context, change, *plan);
  auto& job = *context.jobs.find(wanted.id());
  job.backup = std::make_shared<service::BackupJob>(wanted);
  // A job's own lineage is a time, which has another length than that of a
  // reservation. Only a backup replaces the latter; see note_lineage.
  const auto& given = wanted.work().lineage();
  if (given.empty() ? !job.record.has_lineage()
                    : given.size() != job.record.lineage().size()) {
    job.record.set_lineage(given.empty() ? std::to_string(context.now) : given);
    context.jobs.save(job);
  }
  context.changed_jobs.insert(job.id);
  return {};
}

void note_lineage(job_context& context, job_entry& job) {
  const auto& work = job.backup->work();
  if (!work.has_lineage() || work.lineage() == job.record.lineage())
    return;
  job.record.set_lineage(work.lineage());
  context.jobs.save(job);
}

void wake_backup_runs(job_context& context, const job_entry& job) {
  for (const auto& id : {job.id, sibling_job(*job.backup, backup_jobs::backup)})
    for (auto number : context.runs.of_job(id).active)
      context.changed_runs.insert(context.runs.active_at(number).record.id());
}

} // namespace agora::jobs
