// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/container/volume_copy.hpp"

#include <chrono>
#include <map>
#include <mutex>

namespace agora {

/// When a backup's last pause of each container has ended, or will at the
/// latest. The copying thread writes it, and the health checker reads it.
class pause_ends {
public:
  using time_point = std::chrono::steady_clock::time_point;

  static pause_ends& of_process() {
    static pause_ends ends;
    return ends;
  }

  void note(const std::vector<volume_copy::writer>& writers, time_point end) {
    // No attempt of a health check lasts longer.
    constexpr std::chrono::hours memory{1};
    const std::lock_guard guard{mutex_};
    std::erase_if(ends_, [&](const auto& entry) {
      return entry.second + memory < end;
    });
    for (const auto& [container, shim] : writers)
      ends_[container] = end;
  }

  bool is_after(const container_id& container, time_point moment) {
    const std::lock_guard guard{mutex_};
    auto found = ends_.find(container);
    return found != ends_.end() && found->second > moment;
  }

private:
  std::mutex mutex_;
  std::map<container_id, time_point> ends_;
};

} // namespace agora
