// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/base/wall_clock.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace agora::backup {

/// The state of one master's scheduled backups.
struct schedule_status {
  /// Zero if they are off.
  std::chrono::nanoseconds interval{0};
  std::string directory;
  /// When the newest verified backup was made.
  std::optional<wall_time> newest;
  /// When this process began its schedule.
  wall_time started;
  /// Why the last attempt failed; empty after a success.
  std::string problem;
  /// Whether the directory is on the log's file system.
  bool shares_disk = false;
  /// This master's backups in the directory.
  uint64_t files = 0;
  uint64_t bytes = 0;
  uint64_t failures = 0;
};

} // namespace agora::backup
