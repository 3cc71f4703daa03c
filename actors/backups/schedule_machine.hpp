// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/backup/schedule_status.hpp"

namespace agora::backup {

/// What is in a master's directory of backups.
struct directory_facts {
  bool shares_disk = false;
  uint64_t files = 0;
  uint64_t bytes = 0;
};

/// When a master backs up its own copy of the log, and how that has gone.
class schedule_machine {
public:
  using time_point = std::chrono::steady_clock::time_point;

  schedule_machine() = default;
  schedule_machine(schedule_status initial, time_point now);

  const schedule_status& report() const {
    return report_;
  }

  /// When to call `is_due` again; nothing if backups are off.
  std::optional<time_point> look_at() const;

  /// If so, it expects `ended`.
  bool is_due(time_point now, wall_time wall);

  /// @param newest When the newest intact backup was made, if that is known.
  void measured(const directory_facts& found, std::optional<wall_time> newest);

  void ended(const status& failure, time_point now);

  /// A backup before a raise of the cluster version, which has its own retries.
  void raise_failed() {
    ++report_.failures;
  }

private:
  schedule_status report_;
  time_point look_at_;
  uint32_t failures_in_row_ = 0;
};

} // namespace agora::backup
