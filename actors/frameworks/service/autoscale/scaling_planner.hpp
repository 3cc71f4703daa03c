// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/autoscale/load_estimate.hpp"

#include <deque>

namespace agora::service {

struct scaling_plan {
  uint32_t count = 0;
  /// What the present load asks for, before `min`, `max` and any wait.
  uint32_t needed = 0;
  /// When the count falls, if the load stays as low as it is.
  std::optional<timestamp> falls_at = {};
};

/// Decides the count of one app from a series of estimates: up once a higher
/// load has lasted, and down to the peak of the last `scaleDownSeconds`. A new
/// planner knows no past, so it waits that long before it goes down.
class scaling_planner {
public:
  /// @param count The present one. If it is not the last plan's, the wait
  ///        starts anew.
  scaling_plan plan(const Autoscale& rule, uint32_t count,
                    const load_estimate& load, timestamp now);

private:
  struct sample {
    double at_least;
    double at_most;
  };

  struct peak {
    timestamp at;
    uint32_t count;
  };

  /// The load that was no mere spike. Recent samples count only if all of them
  /// are above `threshold`.
  double lasting_load(double threshold) const;
  double recent_upper_bound() const;
  void add_peak(uint32_t count, timestamp now);

  std::deque<sample> samples_;
  /// A sliding maximum: each is later and lower than the one before it.
  std::deque<peak> peaks_;
  uint32_t planned_ = 0;
};

} // namespace agora::service
