// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/wall_clock.hpp"

#include <chrono>
#include <cstddef>
#include <optional>
#include <vector>

namespace agora {

/// Notices when the wall clock jumps ahead, as when it is set, or after the
/// machine was suspended: what was noted before would look old. A plain value.
class clock_jumps {
public:
  using steady_time = std::chrono::steady_clock::time_point;

  /// Less is taken for drift.
  static constexpr std::chrono::minutes least{1};

  /// Of more, the smallest are forgotten.
  static constexpr size_t limit = 16;

  /// What both clocks show now. Between two looks, a jump is one.
  void look(wall_time wall, steady_time steady);

  /// The time that the wall clock would have shown at `noted`, had it been
  /// right then.
  wall_time corrected(wall_time noted) const;

private:
  struct jump {
    /// What the clock showed before it.
    wall_time from;
    std::chrono::nanoseconds ahead{0};
  };

  struct both {
    wall_time wall;
    steady_time steady;
  };

  std::optional<both> last_;
  std::vector<jump> jumps_;
};

} // namespace agora
