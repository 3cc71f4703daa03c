// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/simulation/services/simulated_service.hpp"

#include <deque>
#include <map>
#include <string>

namespace agora::simulation {

/// Runs a real service scheduler for each task that a parent launches as one,
/// on that agent's machine and for as long as the task's process lives.
class managed_processes {
public:
  managed_processes(world& sim, tested_cluster& cluster);

  /// An agent is about to start a process.
  task_behavior behavior_of(const launch_spec& process,
                            const std::string& machine);

  /// The root for the empty path.
  simulated_service& service_of(const std::string& path);

  /// Kills one scheduler, or stops it for a while or for good.
  void harm_one();

  /// How many schedulers of the framework have a process.
  size_t count(const std::string& path) const;

private:
  struct scheduler {
    simulated_framework process;
    simulated_agent* agent = nullptr;
    managed_identity identity;
    bool has_begun = false;
  };

  void follow_hosts();

  world& sim_;
  tested_cluster& cluster_;
  random_source random_;
  std::deque<scheduler> all_;
  std::map<std::string, simulated_service> services_;
};

} // namespace agora::simulation
