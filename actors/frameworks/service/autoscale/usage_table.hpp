// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/commit_queue.hpp"
#include "actors/frameworks/service/model/instance.hpp"

#include <unordered_map>

namespace agora::service {

/// What an instance uses, or several together.
struct resource_use {
  double cpus = 0;
  /// MiB.
  double mem = 0;

  resource_use& operator+=(const resource_use& more) {
    cpus += more.cpus;
    mem += more.mem;
    return *this;
  }
};

/// The agents' last readings of the tasks that were asked for. It is in memory
/// only.
class usage_table {
public:
  /// Sends READ_USAGE for the tasks of these services, and forgets all others.
  void ask(const std::vector<const instance_map*>& services,
           kit::commit_queue& out);

  void take(const v1::Usage& answer, timestamp now);

  /// Nothing unless each of its running tasks has a recent rate, which takes
  /// two readings.
  std::optional<resource_use>
  use_of(const std::string& id, const instance& which, timestamp now) const;

  /// Between two rounds. It grows with the tasks, which bounds the cost.
  timestamp interval() const;

  /// How long a reading counts. One lost answer does no harm.
  timestamp lifetime() const {
    return 3 * interval();
  }

private:
  struct reading {
    uint64_t round = 0;
    timestamp received_at = 0;
    double clock_seconds = 0;
    double cpu_seconds = 0;
    std::optional<resource_use> use;
  };

  bool is_recent(const reading& one, timestamp now) const;

  std::unordered_map<std::string, reading> by_task_;
  uint64_t round_ = 0;
};

} // namespace agora::service
