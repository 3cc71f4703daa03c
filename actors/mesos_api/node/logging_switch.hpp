// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <spdlog/common.h>

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <thread>

namespace agora::mesos {

/// Turns the debug log on for a while. Thread-safe.
class logging_switch {
public:
  logging_switch();
  ~logging_switch();

  /// 0 is the configured level; any other is "debug", for at most a week.
  void set(uint32_t level, std::chrono::nanoseconds duration);

  uint32_t level() const;

private:
  void apply(uint32_t level);
  void expire();

  spdlog::level::level_enum configured_;
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  uint32_t level_ = 0;
  std::chrono::steady_clock::time_point until_;
  bool stopping_ = false;
  std::thread timer_;
};

} // namespace agora::mesos
