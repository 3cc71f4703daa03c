// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>

namespace agora::doctor {

/// Predicts when a disk is full, from its last hour.
class disk_trend {
public:
  void add(std::chrono::steady_clock::time_point now, uint64_t free_bytes);

  /// Unset for the first ten minutes, and unless the disk has filled in both
  /// halves of the time: one large file is no trend.
  std::optional<std::chrono::seconds> full_in() const;

private:
  struct sample {
    std::chrono::steady_clock::time_point at;
    double free_bytes;
  };

  /// One a minute.
  std::deque<sample> samples_;
};

} // namespace agora::doctor
