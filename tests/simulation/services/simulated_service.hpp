// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/service_actor.hpp"
#include "tests/simulation/tested_cluster.hpp"

#include <functional>
#include <map>

namespace agora::simulation {

/// The schedulers of one service framework, and the way to their API.
class simulated_service {
public:
  using callback = std::function<void(const http_response&)>;

  simulated_service(world& sim, tested_cluster& cluster)
    : sim_(sim), cluster_(cluster) {
    // nop
  }

  /// Starts a process on the framework's machine.
  void start(simulated_framework& machine, service::service_scope scope,
             std::optional<managed_identity> managed = {});

  /// Sends one request to every scheduler: only one may take it.
  void request(
    const http_request& what,
    const callback& done = [](const http_response&) {});

private:
  world& sim_;
  simulated_cluster& cluster_;
  std::map<process_number, service::service_actor> schedulers_;
};

} // namespace agora::simulation
