// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/agora-load/log/log_totals.hpp"

#include <algorithm>

namespace agora::load {

void log_totals::begin(time_point now) {
  std::lock_guard guard{mutex_};
  begun_ = now;
  latencies_ = {};
  worst_ = {};
  unknown_ = 0;
  refused_ = 0;
}

void log_totals::stored(std::chrono::nanoseconds latency) {
  std::lock_guard guard{mutex_};
  latencies_.add(latency);
  worst_ = std::max(worst_, latency);
}

void log_totals::refused() {
  std::lock_guard guard{mutex_};
  ++refused_;
}

void log_totals::lost(size_t count) {
  std::lock_guard guard{mutex_};
  unknown_ += count;
}

void log_totals::follow(const std::string& leader) {
  std::lock_guard guard{mutex_};
  leader_ = leader;
}

log_totals::figures log_totals::read(time_point now) const {
  std::lock_guard guard{mutex_};
  figures all;
  all.entries = latencies_.count();
  all.unknown = unknown_;
  all.refused = refused_;
  all.p50_ms = latencies_.quantile_ms(0.5);
  all.p99_ms = latencies_.quantile_ms(0.99);
  all.worst_ms = std::chrono::duration<double, std::milli>(worst_).count();
  all.seconds = std::chrono::duration<double>(now - begun_).count();
  return all;
}

std::string log_totals::leader() const {
  std::lock_guard guard{mutex_};
  return leader_;
}

} // namespace agora::load
