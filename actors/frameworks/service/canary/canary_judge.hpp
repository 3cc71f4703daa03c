// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/service_id.hpp"
#include "actors/frameworks/service/canary/error_tally.hpp"

#include "agora/service/state.pb.h"

#include <optional>

namespace agora::service {

/// What a scheduler has seen of a canary. None of it is stored.
struct canary_evidence {
  /// Since the present share took effect.
  error_tally whole;
  /// The end of that time, so that a long good run hides no late failure.
  error_tally recent;
  traffic_coverage coverage = traffic_coverage::none;
  size_t available = 0;
  size_t wanted = 0;
  /// No deadline counts the time before, when no scheduler could act.
  timestamp watched_since = 0;
  /// When the record's crash counts, unless the stable version fails too.
  std::optional<timestamp> blame_at;
};

struct canary_verdict {
  enum class action : uint8_t { wait, shift, pass, roll_back };

  action what = action::wait;
  /// Why it waits or is rolled back, as a clause.
  std::string reason = {};
};

/// Decides about the present step of a canary.
///
///     starting --shift--> observing --pass--> the next step, or the upgrade
///         +---------+---------+
///               roll_back: errors, a crash, or the deadline
canary_verdict judge_canary(const Canary& policy, const CanaryRecord& record,
                            const canary_evidence& seen, timestamp now);

inline const Canary::Step& step_of(const CanaryRecord& record) {
  return record.steps(static_cast<int>(record.step()));
}

/// Whether requests count in the present step, or health alone.
inline bool is_judged_by_requests(const CanaryRecord& record) {
  return record.balanced() && step_of(record).percent() > 0;
}

/// When the step's time is over. Unset before its shift, and without `seconds`.
std::optional<timestamp> step_end(const CanaryRecord& record);

/// "halted", "starting", "observing" or "paused".
const char* state_name(const CanaryRecord& record);

/// What keeps the instances from taking more requests; empty for nothing.
std::string instance_obstacle(const CanaryRecord& record,
                              const canary_evidence& seen);

} // namespace agora::service
