// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/discovery_machine.hpp"
#include "actors/discovery/source/source_follower.hpp"
#include "tests/simulation/services/managed_processes.hpp"
#include "tests/simulation/services/serving/proxy_model.hpp"

namespace agora::simulation {

/// A discovery process: its real decisions, without its threads and sockets. It
/// follows the root and its tenants through their API, probes machines, and
/// configures the proxy. No partition separates it from anything.
class simulated_discovery {
public:
  simulated_discovery(world& sim, managed_processes& schedulers,
                      app_processes& processes, proxy_model& proxy);

  /// While it is, the proxy keeps its routes.
  bool is_stopped = false;

private:
  struct exchange;

  struct source {
    simulated_service* framework;
    discovery::source_follower follower;
    /// Of a tenant.
    std::string url = {};
    std::list<std::shared_ptr<exchange>> open = {};
  };

  void tick();
  void follow_tenants();
  void follow(size_t number, source& from);
  void send(source& from, discovery::source_request what);
  /// @returns whether the exchange is over.
  bool receive(source& from, exchange& open);
  void run_probes();

  world& sim_;
  managed_processes& schedulers_;
  app_processes& processes_;
  proxy_model& proxy_;
  discovery::discovery_machine machine_;
  std::map<size_t, source> sources_;
  std::vector<discovery::probe_result> probed_;
};

} // namespace agora::simulation
