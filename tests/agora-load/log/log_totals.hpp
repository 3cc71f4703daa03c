// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/agora-load/emulation/latency_histogram.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string>

namespace agora::load {

/// What the clients of a measured log have counted together. Any thread may
/// call it.
class log_totals {
public:
  using time_point = std::chrono::steady_clock::time_point;

  struct figures {
    /// Stored, and known to be.
    uint64_t entries = 0;
    /// Asked, and not known to be done.
    uint64_t unknown = 0;
    /// Refused, and asked again.
    uint64_t refused = 0;
    double p50_ms = 0;
    double p99_ms = 0;
    double worst_ms = 0;
    /// Since begin.
    double seconds = 0;
  };

  /// Counts anew.
  void begin(time_point now);

  void stored(std::chrono::nanoseconds latency);
  void refused();
  void lost(size_t count);

  /// A client follows this leader, HOST:PORT; empty: none.
  void follow(const std::string& leader);

  figures read(time_point now) const;

  /// HOST:PORT of the member that was said last to lead; empty if none is.
  std::string leader() const;

private:
  mutable std::mutex mutex_;
  time_point begun_;
  latency_histogram latencies_;
  std::chrono::nanoseconds worst_{0};
  uint64_t unknown_ = 0;
  uint64_t refused_ = 0;
  std::string leader_;
};

} // namespace agora::load
