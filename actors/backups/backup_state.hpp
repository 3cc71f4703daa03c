// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the parts of the backups' actor share.

#include "actors/backups/backup_actor.hpp"
#include "actors/backups/schedule_machine.hpp"
#include "runtime/workers/run_job.hpp"

#include <mutex>

namespace agora::backup {

/// The master's last order, which the actor may have yet to read. The board
/// shows it at once, or `agora backup` would take the upload before for its
/// own. The mutex also covers each change of the board.
struct newest_order {
  std::mutex mutex;
  std::optional<upload_order> order;
};

struct backup_state {
  static inline const char* name = "backups";

  ~backup_state() {
    upload_attempt.request_stop();
  }

  backup_options options;
  std::shared_ptr<newest_order> newest;
  /// Null until the master has started.
  log_actor log;
  std::optional<caf::actor_clock::time_point> wakes_at;

  schedule_machine schedule;
  bool is_writing = false;
  job_lane disk{"backups"};

  upload_machine uploads;
  bool is_uploading = false;
  std::stop_source upload_attempt;
  /// A program that is left behind would keep its lock of the repository.
  job_lane repository{"backup uploads", {.grace = {}}};
};

using backup_self = backup_actor::stateful_pointer<backup_state>;

/// Begins what is due, shows the state on the board, and sets the timer.
void advance(backup_self self);

/// Finds the backups from before a restart.
void recover_schedule(backup_self self);

void advance_schedule(backup_self self);
void advance_uploads(backup_self self);

void ask_log_status(
  backup_self self,
  const std::function<void(const result<session::LogStatus>&)>& then);

struct state_copy {
  job_lane* lane;
  backup_directory directory;
  wall_time began;
  /// See backup_directory::begin.
  std::string label;
  std::stop_token stop;
  std::function<void(const result<stored_backup>&)> then;
};

/// Writes the log's state into a backup, with one job for each part.
void copy_state(backup_self self, const state_copy& what);

} // namespace agora::backup
