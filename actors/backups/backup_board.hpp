// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/backups/upload_machine.hpp"
#include "storage/backup/raise_gate.hpp"
#include "storage/backup/schedule_status.hpp"

#include <mutex>

namespace agora::backup {

/// What the backups' actor shows to the master, its reports and its metrics,
/// which so never wait for a disk. Thread-safe.
class backup_board {
public:
  struct content {
    schedule_status schedule;
    upload_machine uploads;
  };

  content get() const {
    const std::lock_guard guard{mutex_};
    return content_;
  }

  void set(content latest) {
    const std::lock_guard guard{mutex_};
    content_ = std::move(latest);
  }

  raise_gate& gate() {
    return gate_;
  }

private:
  raise_gate gate_;
  mutable std::mutex mutex_;
  content content_;
};

} // namespace agora::backup
