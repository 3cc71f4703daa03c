// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/planning/backup_runs.hpp"

#include "runtime/base/words.hpp"
#include "runtime/contract/backup_jobs.hpp"

#include <algorithm>

namespace agora::jobs {

namespace {

/// Whether the last load of a dump has not succeeded, and no user has asked for
/// a backup since. Half a database would otherwise become the newest backup.
bool is_half_loaded(const job_context& context, const job_entry& backup) {
  const run_entry* last = nullptr;
  auto load = sibling_job(*backup.backup, backup_jobs::load);
  for (auto number : context.runs.of_job(load).ended)
    if (const auto& run = context.runs.all().at(number);
        run.state != Run::SKIPPED)
      last = &run;
  if (last == nullptr || last->state == Run::SUCCEEDED)
    return false;
  auto failed = last->record();
  // The masters have put the old data back. If that was on another agent, it
  // may be gone: then the app has stayed where it is, on the partial data.
  if (auto returns = failed.parameters().find("RETURNS");
      returns != failed.parameters().end() && !returns->second.empty()
      && (returns->second == backup_jobs::returns_in_place
          || returns->second == backup.backup->agent()))
    return false;
  auto failed_at = failed.ended_at();
  auto is_requested = [&](uint64_t number) {
    const auto& run = context.runs.active_at(number).record;
    return run.trigger() == Run::MANUAL && run.created_at() >= failed_at;
  };
  return backup.record.last_success_at() < failed_at
         && std::ranges::none_of(context.runs.of_job(backup.id).active,
                                 is_requested);
}

/// Keeps the volumes in "ID=NAME ...", and gives each that name.
void use_sources(const std::string& text, v1::VolumeWork& work) {
  for (auto& one : std::exchange(*work.mutable_volumes(), {}))
    for (const auto& pair : split_words(text))
      if (pair.starts_with(one.persistence_id() + "="))
        (*work.add_volumes() = one).set_name(pair.substr(pair.find('=') + 1));
}

} // namespace

std::string sibling_job(const service::BackupJob& job, const char* name) {
  return backup_jobs::id_of(job.work().app(), name, job.work().instance());
}

std::string backup_wait(const job_context& context, const job_entry& job) {
  const auto& wanted = *job.backup;
  if (!wanted.has_work())
    return "waits for the service scheduler";
  if (wanted.has_obstacle() || wanted.work().type() != v1::VolumeWork::BACKUP)
    return wanted.obstacle();
  for (const auto* name : {backup_jobs::restore, backup_jobs::load})
    if (auto id = sibling_job(wanted, name);
        !context.runs.of_job(id).active.empty())
      return "waits for job " + id;
  return is_half_loaded(context, job) ? "waits because a dump was not loaded; "
                                        "restore again, or accept the "
                                        "data with `agora volume backup`"
                                      : "";
}

service::BackupJob backup_launch(const job_context& context, const Run& run) {
  const auto& job = *context.jobs.find(run.job());
  auto launch = *job.backup;
  auto& work = *launch.mutable_work();
  for (const auto& [name, value] : run.parameters()) {
    if (value.empty())
      continue;
    if (name == "APP")
      work.set_app(value);
    else if (name == "BACKUP")
      work.set_backup(value);
    else if (name == "TRANSFER")
      work.set_transfer(value);
    else if (name == "SOURCES")
      use_sources(value, work);
    else if (name == "ACCEPT")
      work.set_accepts_size(true);
    else if (name == "AGENT" && !work.has_task_id())
      launch.set_agent(value);
  }
  if (const auto* maker
      = context.jobs.find(sibling_job(*job.backup, backup_jobs::backup));
      maker != nullptr && !work.has_lineage())
    work.set_lineage(maker->record.lineage());
  // Only volumes have an identity. A restored cluster may be a rehearsal, and
  // must not remove the original's backups of any other data.
  if (work.volumes().empty() && context.generation > 1)
    *work.mutable_lineage() += "-" + std::to_string(context.generation);
  return launch;
}

} // namespace agora::jobs
