// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora-shim/launch_plan.hpp"

#include <sys/resource.h>

#include <span>

namespace agora::shim {

/// Takes a shim from one task to the next.
class shim_reuse {
public:
  /// @param key The task's key in this process's command line, or null.
  explicit shim_reuse(char* key);

  /// Whether the launcher has made this shim reusable.
  bool is_enabled() const {
    return earlier_ticks_ != nullptr;
  }

  /// Drops all that refers to the task that has ended. False if the shim must
  /// exit instead.
  bool become_idle(launch_plan& ended);

  /// Waits for the next task. False if the shim must exit.
  bool await_task(launch_plan& next);

private:
  /// What a task can change in its parent, and set_process_defaults may lack
  /// the privilege to change back.
  struct inheritance {
    std::array<std::pair<rlim_t, rlim_t>, RLIM_NLIMITS> limits{};
    int nice = 0;
    int policy = 0;

    static inheritance read();
    bool operator==(const inheritance&) const = default;
  };

  std::span<char> key_;
  char* earlier_ticks_;
  pid_t launcher_ = 0;
  inheritance original_;
  unique_fd stop_signals_;
  int tasks_ = 0;
};

} // namespace agora::shim
