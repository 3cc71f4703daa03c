// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/state/job_context.hpp"

namespace agora::jobs {

/// An array whose failed indexes make this many ranges starts no further ones.
inline constexpr int failed_ranges_limit = 1'000;

/// What an active run does next.
struct run_plan {
  enum class step : uint8_t {
    await_tasks,
    await_earlier_run,
    await_prerequisites,
    await_retry,
    launch,
    end,
    /// Its starting deadline has passed, and nothing of it can have run.
    expire,
  };

  step what = step::await_tasks;
  /// What it launches.
  uint32_t index = 0;
  /// When the plan changes without any input.
  std::optional<timestamp> wake_at = {};
};

/// @param job The definition that the run uses.
run_plan plan_run(const job_context& context, const Job& job,
                  const active_run& run);

/// Whether a schedule has started it or its workflow, for the present.
bool is_planned_run(const Run& run);

/// Whether a run has failed and would be retried without end. It gives way to
/// its job's next planned run, or one bad night would stop the job for ever.
bool gives_way(const job_context& context, const active_run& run);

/// Whether a planned run of the same job waits behind `run`.
bool has_planned_successor(const job_context& context, const Run& run);

/// How many tasks a run whose plan is to launch could start now.
size_t launchable_tasks(const job_context& context, const Job& job,
                        const active_run& run);

} // namespace agora::jobs
