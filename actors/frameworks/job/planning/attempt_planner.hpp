// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/schedule/schedule.hpp"

#include "agora/job/state.pb.h"

namespace agora::jobs {

/// How often an index may lose its task before it fails.
inline constexpr uint32_t attempt_losses_limit = 100;

/// What a status update says about an attempt. Gangs store it: append only.
enum class attempt_outcome : uint8_t {
  alive,
  succeeded,
  failed,
  timed_out,
  /// Its command has certainly not run.
  never_started,
  /// The cluster has ended it: a drain, a reboot, or an agent that is gone.
  lost,
  unreachable,
  /// It may have ended in any way after the backup that was restored.
  forgotten,
  preempted,
  /// It was killed, presumably because another task of its gang has ended.
  gang_broken,
  /// Its launch was lost with a leader or a session, before the log had it.
  /// This value is not stored.
  unlogged,
};

/// @param predates_restore It was launched before the cluster was restored.
attempt_outcome outcome_of(const Attempt& attempt, const v1::TaskStatus& update,
                           bool predates_restore);

/// With neither value, the attempt stays as it is or has succeeded.
struct attempt_plan {
  /// When the next attempt of its index may start.
  std::optional<timestamp> retry_at = {};
  /// Why its index has failed.
  Run::Cause failure = Run::NONE;
};

/// @param attempt Its counts do not include `outcome` yet.
attempt_plan plan_attempt(const Job& job, const Run& run,
                          const Attempt& attempt, attempt_outcome outcome,
                          timestamp now);

} // namespace agora::jobs
