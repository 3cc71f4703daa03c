// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/agora-load/cluster/load_cluster.hpp"

namespace agora::load {

struct jobs_load_settings {
  load_settings cluster;
  uint32_t schedules = 10'000;
  uint32_t steps = 100;
  /// How often all schedules are due at once. The default fills the history.
  uint32_t bursts = 7;
  /// The length of each steady load, and of the idle period.
  uint32_t seconds = 30;
};

/// Measures the job scheduler: a chain of real steps, the delay of planned
/// runs, its idle cost, a large array, and a standby's takeover.
int run_jobs(const jobs_load_settings& settings);

} // namespace agora::load
