// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/interfaces.hpp"
#include "storage/backup/backup_directory.hpp"
#include "storage/backup/schedule_status.hpp"

#include <memory>
#include <thread>

namespace agora {

class command;

} // namespace agora

namespace agora::backup {

struct schedule_settings {
  /// Zero for no backups.
  std::chrono::seconds interval = std::chrono::hours{1};
  /// An empty path means WORK_DIR/backups.
  directory_options directory;
};

/// Blocking requests to this master's copy of the log. They fail after a stop.
struct own_log {
  caf::actor_system& system;
  log_actor actor;
  std::stop_token stop = {};

  result<session::LogStatus> log_status() const;

  /// As log_status, but errc::conflict if the state may be stale.
  result<session::LogStatus> current_status() const;

  part_reader parts() const;
};

void add_schedule_options(command& cmd, schedule_settings& settings);

/// @param data The log's directory.
/// @returns errc::invalid_config naming the setting.
status check_schedule(const schedule_settings& settings,
                      const std::filesystem::path& data);

/// Backs up this master's copy of the log, on schedule and before a raise of
/// the cluster version. Only the returned thread touches the directory, so a
/// disk that hangs delays nothing else. It must end before `system`.
std::jthread start_schedule(schedule_settings settings,
                            const std::filesystem::path& work_dir,
                            const std::filesystem::path& data,
                            caf::actor_system& system, log_actor log,
                            std::shared_ptr<status_cell> published);

} // namespace agora::backup
