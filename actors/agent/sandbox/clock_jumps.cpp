// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/sandbox/clock_jumps.hpp"

#include <algorithm>

namespace agora {

void clock_jumps::look(wall_time wall, steady_time steady) {
  if (!last_) {
    last_ = {wall, steady};
    return;
  }
  auto expected = last_->wall + (steady - last_->steady);
  last_ = {wall, steady};
  std::chrono::nanoseconds ahead = wall - expected;
  if (ahead >= least) {
    if (jumps_.size() == limit)
      jumps_.erase(std::min_element(jumps_.begin(), jumps_.end(),
                                    [](auto& left, auto& right) {
                                      return left.ahead < right.ahead;
                                    }));
    jumps_.push_back({expected, ahead});
    return;
  }
  // Back: the last ones were mistakes.
  for (auto back = -ahead; back >= least && !jumps_.empty();) {
    auto undone = std::min(back, jumps_.back().ahead);
    back -= undone;
    jumps_.back().ahead -= undone;
    if (jumps_.back().ahead < least)
      jumps_.pop_back();
  }
}

wall_time clock_jumps::corrected(wall_time noted) const {
  auto time = noted;
  for (auto& one : jumps_)
    if (time <= one.from)
      time += one.ahead;
  return time;
}

} // namespace agora
