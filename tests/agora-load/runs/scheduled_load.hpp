// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/agora-load/cluster/scheduler_process.hpp"

namespace agora::load {

/// A job that is too large for a real agent of one cpu.
json_value emulated_job(std::string id);

/// Many scheduled jobs, whose next times it sets by deploying them again.
class scheduled_load {
public:
  scheduled_load(load_cluster& cluster, const scheduler_process& scheduler,
                 uint32_t jobs)
    : cluster_(cluster), scheduler_(scheduler), jobs_(jobs) {
    // nop
  }

  /// Gives each job a cron schedule that is not due for months.
  status deploy_dormant();

  /// Makes `count` jobs due, `rate` of them at each whole second. It fails
  /// unless each has exactly one run, which succeeds.
  /// @returns for each run, the milliseconds from its planned time to its
  /// start.
  result<std::vector<double>> measure_delays(uint32_t count, uint32_t rate);

  /// Waits without a request to the scheduler.
  status pause(std::chrono::milliseconds length);

private:
  status deploy(uint32_t count,
                const std::function<json_value(uint32_t)>& schedule_of);
  /// @returns the first planned time.
  result<int64_t> make_due(uint32_t count, uint32_t rate);
  /// Those of the runs that were planned from `first` on; none while any run is
  /// active.
  result<std::vector<double>> read_delays(int64_t first) const;

  load_cluster& cluster_;
  const scheduler_process& scheduler_;
  uint32_t jobs_;
  /// How long the latest deployment took for each job, in milliseconds.
  double deploy_pace_ = 0;
};

} // namespace agora::load
