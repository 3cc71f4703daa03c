// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/state/job_table.hpp"

#include "actors/frameworks/definition/key_guards.hpp"
#include "actors/frameworks/job/model/attempt_builder.hpp"
#include "actors/frameworks/job/model/job_codec.hpp"
#include "actors/frameworks/job/model/job_schedule.hpp"
#include "actors/frameworks/job/model/step_values.hpp"
#include "actors/frameworks/job/state/record_keys.hpp"

#include <algorithm>
#include <cstring>

namespace agora::jobs {

namespace {

std::string definition_key(const std::string& id, uint64_t version) {
  return definition_prefix + id + "@" + std::to_string(version);
}

bool needs_this_release(const Job& definition) {
  static const service::key_guards guards{*Job::descriptor()};
  return guards.uses_new_key(definition);
}

// Up to release 0.24, `atMostOnce` was false by default, and was stored so.
// Such jobs must get today's default. So a false that overrides it is stored by
// leaving the field out, which every release reads as false.

std::string stored_definition(Job job) {
  if (!job.at_most_once() && is_at_most_once_by_default(job))
    job.clear_at_most_once();
  return job.SerializeAsString();
}

void restore_at_most_once(Job& stored) {
  stored.set_at_most_once(
    stored.at_most_once()
    || (stored.has_at_most_once() && is_at_most_once_by_default(stored)));
}

/// The job's ready parents, at their positions in a new definition.
std::string keep_ready_parents(const job_entry& job, const Job& before,
                               const Job& after) {
  std::map<std::string_view, char> known;
  for (int i = 0; i < before.after_size(); ++i)
    known[before.after(i)] = job.mark_of(i);
  std::string marks;
  for (const auto& parent : after.after())
    marks += known[parent];
  return marks;
}

} // namespace

bool has_same_times(const Schedule& one, const Schedule& other) {
  return one.cron() == other.cron() && one.dialect() == other.dialect()
         && one.repeat() == other.repeat()
         && one.timezone() == other.timezone();
}

Job job_entry::definition(uint64_t version) const {
  Job parsed;
  parsed.ParseFromString(versions.at(version));
  restore_at_most_once(parsed);
  return parsed;
}

const job_entry* job_table::find(const std::string& id) const {
  auto found = by_id_.find(id);
  return found != by_id_.end() ? found->second : nullptr;
}

job_entry* job_table::find(const std::string& id) {
  auto found = by_id_.find(id);
  return found != by_id_.end() ? found->second : nullptr;
}

size_t job_table::bytes_of(const Job& definition) {
  constexpr size_t entry_bytes = 1024;
  constexpr size_t edge_bytes = 160;
  auto id_bytes = definition.id().size();
  auto bytes = entry_bytes + definition.ByteSizeLong() + 4 * id_bytes;
  for (const auto& parent : definition.after())
    bytes += edge_bytes + parent.size() + id_bytes;
  return bytes;
}

job_entry& job_table::define(const Job& definition, timestamp now,
                             bool is_suspended_by_release) {
  auto& job = jobs_[definition.id()];
  auto& record = job.record;
  auto before = job.versions.empty() ? Job{} : job.definition();
  if (!has_same_times(before.schedule(), definition.schedule())) {
    record.set_scheduled_since(now);
    record.clear_succeeded_times();
    if (record.planned_until() < now
        || record.planned_until() > now + clock_correction)
      record.set_planned_until(now);
  }
  if (record.has_ready_parents())
    record.set_ready_parents(keep_ready_parents(job, before, definition));
  if (!has_rounds(definition))
    record.clear_round_start();
  else if (!has_rounds(before))
    record.set_round_start(now);
  record.set_version(record.version() + 1);
  record.set_deployed_at(now);
  // Suspending a job must not run it again, or hold up what waits for it.
  auto toggles
    = before.has_id() && before.suspended() != definition.suspended();
  before.set_suspended(definition.suspended());
  if (!toggles || !is_same_job(before, definition)) {
    record.set_changed_version(record.version());
    record.clear_outcome();
  }
  record.clear_due();
  record.clear_held();
  record.clear_suspended_by_release();
  if (is_suspended_by_release)
    record.set_suspended_by_release(true);
  requirements.note(definition_key(definition.id(), record.version()),
                    needs_this_release(definition));
  add_version(job, record.version(), definition);
  index(job, definition);
  commits_.write(definition_key(job.id, record.version()),
                 job.versions.at(record.version()));
  save(job);
  return job;
}

void job_table::add_version(job_entry& job, uint64_t version,
                            const Job& definition) {
  job.id = definition.id();
  by_id_[job.id] = &job;
  job.versions[version] = stored_definition(definition);
  // Reading sets `atMostOnce`, and erase_version() subtracts what it reads.
  bytes_ += bytes_of(job.definition(version));
  ++roles_[definition.task().role()];
}

void job_table::index(job_entry& job, const Job& definition) {
  job.suspended = definition.suspended();
  job.allows_failure = definition.allow_failure();
  job.is_temporary = definition.has_remove_after_seconds();
  job.overlap = definition.overlap();
  job.trigger = definition.trigger();
  job.timezone = definition.schedule().timezone();
  job.history = definition.history();
  if (definition.task().has_backup())
    job.backup = std::make_shared<service::BackupJob>();
  job.after_jobs.assign(definition.after_jobs().begin(),
                        definition.after_jobs().end());
  job.after_apps.assign(definition.after_apps().begin(),
                        definition.after_apps().end());
  job.started_apps.clear();
  for (const auto& id : definition.task().docker_rules().after_start())
    if (std::ranges::count(job.after_apps, id) == 0)
      job.started_apps.push_back(job.after_apps.emplace_back(id));
  graph_.set_parents(job.id,
                     {definition.after().begin(), definition.after().end()});
  auto times
    = definition.has_schedule()
        ? schedule_of(definition.schedule(), job.record.scheduled_since())
        : schedule{};
  job.times = times ? *times : schedule{};
  job.schedule_error = times ? "" : text_of(times.error());
}

void job_table::save(const job_entry& job) {
  commits_.write(job_prefix + job.id, job.record.SerializeAsString());
}

void job_table::erase_version(job_entry& job, uint64_t version) {
  auto definition = job.definition(version);
  bytes_ -= bytes_of(definition);
  if (--roles_.at(definition.task().role()) == 0)
    roles_.erase(definition.task().role());
  job.versions.erase(version);
  commits_.write(definition_key(job.id, version), std::nullopt);
  requirements.note(definition_key(job.id, version), false);
  requirements.erase_unused();
}

void job_table::erase(job_entry& job) {
  while (!job.versions.empty())
    erase_version(job, job.versions.begin()->first);
  graph_.set_parents(job.id, {});
  commits_.write(job_prefix + job.id, std::nullopt);
  by_id_.erase(job.id);
  jobs_.erase(jobs_.find(job.id));
}

bool job_table::load(const std::string& key, const std::string& value) {
  if (key.starts_with(definition_prefix)) {
    auto rest = std::string_view{key}.substr(key.rfind('@') + 1);
    auto version = take_key_number<uint64_t>(rest);
    Job definition;
    if (!version || !definition.ParseFromString(value)
        || key != definition_key(definition.id(), *version))
      return false;
    restore_at_most_once(definition);
    add_version(jobs_[definition.id()], *version, definition);
    requirements.note_loaded(key, needs_this_release(definition));
    return true;
  }
  auto* job = key.starts_with(job_prefix)
                ? find(key.substr(std::strlen(job_prefix)))
                : nullptr;
  if (job == nullptr || !job->record.ParseFromString(value)
      || !job->versions.contains(job->record.version()))
    return false;
  index(*job, job->definition());
  return true;
}

} // namespace agora::jobs
