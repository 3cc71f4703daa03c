// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/simulation/fault_injector.hpp"
#include "tests/simulation/services/serving/client_checker.hpp"
#include "tests/simulation/services/serving/simulated_discovery.hpp"
#include "tests/simulation/sharing_operator.hpp"

namespace agora::simulation {

/// Plays one fault at a time. Each lowers the clients' promises by what it may
/// cost, and no more, and checks that capacity returns in time.
class serving_faults {
public:
  struct targets {
    tested_cluster& cluster;
    simulated_service& root;
    /// The framework of the apps: the root, or a tenant.
    simulated_service& framework;
    simulated_discovery& discovery;
    app_processes& processes;
    client_checker& clients;
  };

  serving_faults(world& sim, targets parts);

  /// Runs the world until the fault is over and repaired.
  /// @returns its name.
  std::string play_one();

private:
  void do_nothing();
  void stop_all_masters();
  void lose_scheduler();
  void cut_most_agents();
  void cut_few_agents();
  void shake_control_plane();
  void lose_machine();
  void crash_instances();
  void outdate_routes();
  void drain_agent();

  void pass(world::duration least, world::duration most);
  std::vector<simulated_agent*> pick_agents(size_t count);
  void cut_from_masters(const simulated_agent& agent);
  void crash_some_processes();
  void allow_moves();
  /// Returns the processes that it has stopped.
  std::vector<process_number>
  stop_control_plane_on(const simulated_agent& agent);
  void await_replacements();
  void await_capacity(bool only_movable, world::duration limit);

  world& sim_;
  targets parts_;
  tested_cluster& cluster_;
  world::duration agent_timeout_;
  fault_injector injector_;
  sharing_operator operator_;
  random_source random_;
};

} // namespace agora::simulation
