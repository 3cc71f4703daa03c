// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>

namespace agora {

/// Keeps an actor from scheduling a tick when an earlier one is on its way.
class wakeup_timer {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// Whether the caller must schedule a tick for `deadline`.
  bool arm(std::optional<time_point> deadline) {
    if (!deadline || (next_ && *next_ <= *deadline))
      return false;
    next_ = deadline;
    return true;
  }

  /// A tick has arrived. It may be one that an earlier deadline replaced.
  void fired(time_point now) {
    if (next_ && *next_ <= now)
      next_.reset();
  }

private:
  std::optional<time_point> next_;
};

} // namespace agora
