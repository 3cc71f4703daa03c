// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/commit_queue.hpp"

#include "agora/job/state.pb.h"

#include <memory>
#include <set>
#include <unordered_map>

namespace agora::jobs {

inline bool has_ended(Run::State state) {
  return state != Run::WAITING && state != Run::RUNNING;
}

/// A run that has not ended.
struct active_run {
  /// The indexes that have a task which is not to be replaced.
  size_t running() const {
    return attempts.size() - retries.size();
  }

  Run record;
  /// The latest attempt of each index in progress.
  std::map<uint32_t, Attempt> attempts = {};
  /// The time and index of those that have a `retry_at`.
  std::set<std::pair<int64_t, uint32_t>> retries = {};
  /// Those that its image has turned out not to be built for. Not stored.
  std::set<std::string> wrong_architectures = {};
  /// What the service scheduler has said of the `afterApps` of that version of
  /// its job. Not stored.
  service::LinkRequest::Run apps = {};
  /// How often its task was reported as finished without outputs. Not stored.
  uint32_t reports_without_outputs = 0;
  /// The last update of its gang said that the launch never reached the log.
  /// Not stored: a scheduler that fails over just then counts one loss.
  bool is_gang_unlogged = false;
};

struct run_entry {
  /// As stored: without its attempts in progress, and a series as one record.
  Run record() const;

  uint64_t number = 0;
  Run::State state = Run::WAITING;
  /// It is active, or its followers have yet to be considered.
  bool is_open = false;
  /// What it counts towards the limits.
  size_t bytes = 0;
  /// Null once it has ended. It is then kept in `serialized`.
  std::unique_ptr<active_run> active;
  std::string serialized;
};

/// Run numbers.
using run_numbers = std::set<uint64_t>;

/// The runs of one job.
struct job_runs {
  run_numbers active;
  run_numbers ended;
  /// Those of `ended` that stand for several planned times.
  run_numbers series;
};

/// The stored runs in memory. Each change is also queued as a write.
/// run_queries.hpp gives them as users see them.
class run_table {
public:
  explicit run_table(kit::commit_queue& commits) : commits_(commits) {
    // nop
  }

  const run_entry* find(const std::string& id) const;
  const active_run* find_active(const std::string& id) const;
  active_run* find_active(const std::string& id);

  /// A job's earliest planned time in [first, last] that is the id of a record.
  std::optional<int64_t> first_recorded(const std::string& job, int64_t first,
                                        int64_t last) const;

  /// By number.
  const std::map<uint64_t, run_entry>& all() const {
    return runs_;
  }

  const run_numbers& active() const {
    return active_;
  }

  const active_run& active_at(uint64_t number) const {
    return *runs_.at(number).active;
  }

  active_run& active_at(uint64_t number) {
    return *runs_.at(number).active;
  }

  const job_runs& of_job(const std::string& job) const;
  run_numbers of_workflow(const std::string& workflow) const;

  /// The workflows of which more may follow, with their number of open runs.
  const std::map<std::string, size_t>& open_workflows() const {
    return open_workflows_;
  }

  /// The workflows that may have ended or lost their last run. Whoever looks at
  /// one takes it out.
  std::set<std::string>& changed_workflows() {
    return changed_workflows_;
  }

  /// Whether a workflow has any run.
  bool has_workflow(const std::string& workflow) const {
    return followers_.contains(workflow) || by_id_.contains(workflow);
  }

  /// The jobs by how many ended runs they have, most first.
  const auto& longest_histories() const {
    return longest_histories_;
  }

  /// The sum of active_run::running().
  size_t attempt_count() const {
    return attempt_count_;
  }

  /// Roughly, the memory of the active runs, and of the ended ones.
  size_t active_bytes() const {
    return active_bytes_;
  }

  size_t history_bytes() const {
    return history_bytes_;
  }

  /// Adds or replaces a run. One without a number gets the next.
  /// @pre The run that it replaces has no attempt in progress.
  void put(Run record);

  /// Writes the record of a run that stays active.
  void save(const active_run& run);

  /// With its attempts.
  void erase(uint64_t number);

  void put_attempt(active_run& run, Attempt attempt);
  void erase_attempt(active_run& run, uint32_t index);

  /// @returns false unless it is a valid record of this table.
  bool load(const std::string& key, const std::string& value);

private:
  void index(Run record, std::string serialized);
  void unindex(const Run& record);
  void set_ended(const Run& record, bool is_present);
  void index_attempt(active_run& run, Attempt attempt);
  void unindex_attempt(active_run& run, uint32_t index);

  kit::commit_queue& commits_;
  std::map<uint64_t, run_entry> runs_;
  std::unordered_map<std::string, const run_entry*> by_id_;
  run_numbers active_;
  std::unordered_map<std::string, job_runs> by_job_;
  /// By workflow, without its first run.
  std::unordered_map<std::string, run_numbers> followers_;
  std::map<std::string, size_t> open_workflows_;
  std::set<std::string> changed_workflows_;
  std::set<std::pair<size_t, std::string>, std::greater<>> longest_histories_;
  uint64_t last_number_ = 0;
  size_t attempt_count_ = 0;
  size_t active_bytes_ = 0;
  size_t history_bytes_ = 0;
};

} // namespace agora::jobs
