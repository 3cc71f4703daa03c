// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <vector>

namespace agora {

/// Keeps an actor from scheduling a tick when an earlier one is on its way.
/// A tick cannot be cancelled, so all pending ones are remembered: otherwise a
/// distant deadline would get another tick after each near one.
class wakeup_timer {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// Whether the caller must schedule a tick for `deadline`.
  bool arm(std::optional<time_point> deadline) {
    if (!deadline || (!pending_.empty() && pending_.back() <= *deadline))
      return false;
    pending_.push_back(*deadline);
    return true;
  }

  /// A tick has arrived. Returns whether a deadline of this timer was due.
  bool fired(time_point now) {
    auto before = pending_.size();
    while (!pending_.empty() && pending_.back() <= now)
      pending_.pop_back();
    return pending_.size() < before;
  }

private:
  /// The earliest is the last.
  std::vector<time_point> pending_;
};

} // namespace agora
