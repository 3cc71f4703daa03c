// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/model/job_graph.hpp"
#include "actors/frameworks/job/schedule/schedule.hpp"
#include "actors/frameworks/kit/commit_queue.hpp"
#include "actors/frameworks/kit/requirements.hpp"

#include "agora/job/state.pb.h"

#include <unordered_map>

namespace agora::jobs {

/// As in cron, a clock that goes back by more than three hours was wrong
/// before.
inline constexpr timestamp clock_correction = 10'800'000;

/// The bytes of JobRecord.ready_parents: whether a parent has succeeded since
/// the parents last started the job, in its present round or an earlier one.
namespace parent_mark {
inline constexpr char none = 0, ready = 1, left_over = 2;
} // namespace parent_mark

/// Jobs of Chronos and Metronome keep the rules of those APIs.
inline bool has_rounds(const Job& job) {
  return job.after_size() > 1 && !job.has_origin();
}

struct job_entry {
  /// Parses the present definition.
  Job definition() const {
    return definition(record.version());
  }

  /// @pre It is the present version, or that of an active run.
  Job definition(uint64_t version) const;

  /// The next planned time that has no run record, also while suspended.
  std::optional<timestamp> next_time() const {
    return times.next_after(record.planned_until());
  }

  /// The parent_mark of the parent at this position in `after`.
  char mark_of(size_t position) const {
    const auto& marks = record.ready_parents();
    return position < marks.size() ? marks[position] : parent_mark::none;
  }

  /// Whether the service scheduler defines it, and no user may.
  bool belongs_to_app() const {
    return record.has_release_step() || backup != nullptr;
  }

  std::string id;
  JobRecord record;
  /// Serialized, which takes a fifth of the memory.
  std::map<uint64_t, std::string> versions;
  schedule times;
  /// Why it has no times on this machine, such as a missing time zone.
  std::string schedule_error;
  // These are copies from the present definition.
  bool suspended = false;
  bool allows_failure = false;
  /// It has `removeAfter`.
  bool is_temporary = false;
  Job::Overlap overlap = Job::FORBID;
  Job::Trigger trigger = Job::EACH;
  uint32_t history = 0;
  std::string timezone;
  std::vector<std::string> after_jobs;
  std::vector<std::string> after_apps;
  /// Those of them that need not be healthy.
  std::vector<std::string> started_apps;
  /// Set if it serves an app's `backup`. After a failover it is empty until the
  /// service scheduler has sent it again.
  std::shared_ptr<const service::BackupJob> backup;
};

/// The stored jobs in memory. Each change is also queued as a write.
class job_table {
public:
  explicit job_table(kit::commit_queue& commits)
    : requirements(commits), commits_(commits) {
    // nop
  }

  /// By id.
  const std::map<std::string, job_entry>& all() const {
    return jobs_;
  }

  const job_entry* find(const std::string& id) const;
  job_entry* find(const std::string& id);

  const job_graph& graph() const {
    return graph_;
  }

  /// How many stored definitions have each role.
  const std::map<std::string, size_t>& roles() const {
    return roles_;
  }

  /// Roughly, the memory of all definitions, and of one.
  size_t bytes() const {
    return bytes_;
  }

  static size_t bytes_of(const Job& definition);

  /// Adds a job, or a new version of it. New times are planned from `now`.
  job_entry& define(const Job& definition, timestamp now,
                    bool is_suspended_by_release = false);
  void save(const job_entry& job);
  void erase_version(job_entry& job, uint64_t version);
  void erase(job_entry& job);

  /// @returns false unless it is a valid record of this table.
  bool load(const std::string& key, const std::string& value);

  kit::requirements requirements;

private:
  void add_version(job_entry& job, uint64_t version, const Job& definition);
  void index(job_entry& job, const Job& definition);

  kit::commit_queue& commits_;
  std::map<std::string, job_entry> jobs_;
  /// Each run looks its job up many times, and ids share long prefixes.
  std::unordered_map<std::string, job_entry*> by_id_;
  job_graph graph_;
  std::map<std::string, size_t> roles_;
  size_t bytes_ = 0;
};

/// Whether two schedules plan the same times.
bool has_same_times(const Schedule& one, const Schedule& other);

} // namespace agora::jobs
