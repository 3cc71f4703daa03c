// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <chrono>
#include <mutex>
#include <optional>

namespace agora::backup {

/// Holds a raise of the cluster version until its backup is written. The leader
/// polls it, and the actor of the backups serves it. So a master that has
/// stopped leading makes no further attempt. Thread-safe.
class raise_gate {
public:
  using time_point = std::chrono::steady_clock::time_point;

  static constexpr std::chrono::seconds retry_interval{10};
  /// A master may go away between the backup and the raise, and delay it for
  /// days. That raise needs a new backup.
  static constexpr std::chrono::minutes outcome_lifetime{1};

  /// Whether the backup is written. If not, it orders one. It never blocks.
  bool ask(uint32_t version, time_point now);

  /// The version that waits for its backup; 0 for none.
  uint32_t order() const;

  /// Completes the order.
  void finish(const status& failure, time_point now);

  /// Why the last attempt has failed; empty if it has not, or long ago.
  std::string problem(time_point now) const;

private:
  struct outcome {
    uint32_t version;
    time_point at;
    status failure;
  };

  mutable std::mutex mutex_;
  uint32_t ordered_ = 0;
  std::optional<outcome> last_;
};

} // namespace agora::backup
