// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/testing/fault_run.hpp"
#include "actors/testing/test_cluster_core.hpp"

#include <set>

namespace agora::simulation {

/// Chooses the faults of one seed, and their times. Timers make the repairs, so
/// a workload may wait for the cluster. The cluster must not run without it.
class fault_schedule {
public:
  fault_schedule(test_cluster& cluster, const fault_options& options);

  /// Calls `step`, with a fault during or after it, and lets some time pass.
  void disturb(const std::function<void()>& step);

  bool is_repaired() const {
    return broken_.empty();
  }

  void kill_all_schedulers();

  test_cluster::core& core() {
    return core_;
  }

private:
  using fault = void (fault_schedule::*)();

  void strike();
  void kill_scheduler();
  void freeze_scheduler();
  void cut_off_scheduler();
  void kill_leader();
  void cut_off_leader();
  void kill_agent();
  void power_off_agent();
  void cut_off_agent();

  void kill_scheduler(framework_number number);
  void cut_off(machine_number machine, const std::string& name,
               world::duration time);
  /// Spares the machine other faults for `time`, and then calls `repair`.
  void outage(machine_number machine, const std::string& name, const char* what,
              world::duration time, std::function<void()> repair);

  std::optional<framework_number> pick_scheduler();
  simulated_master* pick_leader();
  simulated_agent* pick_agent();
  world::duration short_time();
  world::duration agent_time();

  test_cluster& cluster_;
  test_cluster::core& core_;
  random_source random_;
  world::duration longest_outage_;
  std::vector<fault> faults_;
  std::set<machine_number> broken_;
};

} // namespace agora::simulation
