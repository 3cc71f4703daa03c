// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora-replay/trace.hpp"

namespace agora::load {

inline constexpr double never_started = -1;

/// When each job of a trace began the run that it finished, in seconds.
struct job_schedule {
  std::vector<double> starts;
  size_t preemptions = 0;
};

/// Runs each job as a gang, through the real allocator on virtual time, which
/// knows no run times. Each processor is an agent. Jobs of up to
/// `preemptible_up_to` processors are preemptible, and start again from zero.
/// In a trace with shapes, each job is one task, and may be never_started.
/// Fails with limit_reached if the jobs do not end within 200 years.
result<job_schedule> replay_jobs(const job_trace& trace,
                                 uint32_t preemptible_up_to = 0);

/// First come, first served. With `backfill` it is EASY: a later job may start
/// if by its estimate it does not delay the first one.
job_schedule schedule_in_order(const job_trace& trace, bool backfill);

struct job_figures {
  /// Finished work, of the capacity from the first submission to the last end.
  /// Work that was lost to preemption does not count.
  double utilization_percent = 0;
  double mean_wait = 0;
  double longest_wait = 0;
  /// Of jobs that need more than half of the cluster.
  double mean_wait_of_large = 0;
};

job_figures figures_of(const job_trace& trace, const job_schedule& schedule);

} // namespace agora::load
