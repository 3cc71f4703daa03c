// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/batch/agent_filter.hpp"
#include "actors/frameworks/batch/batch_journal.hpp"
#include "actors/frameworks/batch/batch_records.hpp"
#include "actors/frameworks/batch/batch_reporter.hpp"
#include "actors/frameworks/batch/demand_book.hpp"
#include "actors/frameworks/batch/job_table.hpp"
#include "actors/frameworks/batch/run_batch.hpp"
#include "actors/interfaces.hpp"
#include "actors/sandbox_reader/sandbox_reader_actor.hpp"

#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace agora {

/// BATCH: the scheduler that runs a list of jobs.
using batch_actor = scheduler_actor::extend<
  // INTERNAL: draw the progress again.
  caf::reacts_to<caf::tick_atom>,
  // From the program: an interrupt. Starts nothing more, and kills what runs.
  caf::reacts_to<caf::close_atom>>;

/// What the program learns of a batch when its scheduler has ended.
struct batch_outcome {
  std::optional<job_table> table;
  std::string framework;
  bool interrupted = false;
  /// Some of what jobs wrote could not be read, or not be written here.
  bool output_is_cut = false;
};

/// Spawns the reader that captures output, for `user`.
using reader_factory = std::function<sandbox_reader_actor(
  caf::actor_system& system, const caf::strong_actor_ptr& user)>;

/// What a durable batch has besides.
struct batch_memory {
  using time_point = job_table::time_point;

  /// It looks for its list, or has found it.
  bool begun = false;
  batch_records::head head;
  /// Of the list that is being stored.
  std::vector<std::string> pieces;
  /// What was read so far of one that is stored.
  std::vector<job> loaded;
  std::map<size_t, job_table::record> records;
  /// Statuses that came before the list was there.
  std::vector<v1::TaskStatus> early;
  /// Once the list is there, and so is the table.
  std::optional<batch_journal> journal;
  std::map<std::string, size_t> by_name;
  /// Tasks of which it must be known whether they were launched.
  std::set<task_id> unanswered;
  time_point question_at;
  std::chrono::milliseconds question_interval{0};
  /// Tasks that were asked after once more.
  std::set<task_id> asked_again;
  /// When a master that had too much to do is asked for the list again, and
  /// when to store again; how often it refused in a row.
  std::optional<time_point> begin_at;
  std::optional<time_point> store_at;
  unsigned refusals = 0;
};

struct batch_state {
  static inline const char* name = "batch";

  using time_point = job_table::time_point;

  batch_options options;
  /// In a durable batch, nothing before its list was stored or found.
  std::optional<job_table> table;
  batch_memory memory;
  std::unique_ptr<batch_reporter> reporter;
  framework_driver_actor driver;
  sandbox_reader_actor reader;
  std::shared_ptr<batch_outcome> outcome;
  v1::FrameworkID framework;
  time_point begun;
  /// Ended jobs whose output is still being fetched, by fetch: a job that was
  /// given up for lost may end twice.
  std::multiset<size_t> fetching;
  /// Up to two agents that were offered: is there another one for a retry?
  std::set<std::string> agents_seen;
  agent_filter agents;
  demand_book demands;
  /// Since then, there has always been a job that may start and has no room.
  std::optional<job_table::time_point> backlog_since;
  /// Offers were declined since the last REVIVE.
  bool declined = false;
  bool suppressed = false;
  bool interrupted = false;
  /// When the newest task was launched, and whether it was said that nothing
  /// fits.
  time_point last_launch;
  bool said_nothing_fits = false;
};

/// Ends normally when every job has ended and its output was captured. A
/// durable batch needs a driver with explicit acknowledgements and a
/// partition-aware framework; it ends with an error if its list cannot be
/// stored, or is another one than the framework has.
batch_actor::behavior_type
batch_scheduler(batch_actor::stateful_pointer<batch_state> self,
                framework_driver_actor driver, batch_options options,
                const reader_factory& reader,
                std::shared_ptr<batch_outcome> outcome);

} // namespace agora
