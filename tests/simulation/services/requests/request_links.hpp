// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/site/site_access.hpp"
#include "tests/simulation/services/simulated_service.hpp"

namespace agora::simulation {

/// The --timeout of all senders.
inline constexpr std::chrono::seconds request_patience{30};

/// The blocking calls to masters and schedulers, for simulated threads. They
/// model actors/web/projects/request_access.cpp, which needs real sockets.
struct request_links {
  /// For the steps of a request on that master's present process.
  site_access access_at(const simulated_master& master);

  /// For a client, whose calls do not count for `on_call`.
  scheduler_api client_api();

  /// Tells `on_call`, and lets a moment pass, in which a fault may hit.
  void pass(bool is_change);

  world& sim;
  tested_cluster& cluster;
  simulated_service service{sim, cluster};
  random_source random = sim.random().fork();
  /// Before each call of a step or a sender, and before it gets the answer.
  std::function<void(bool is_change)> on_call = {};
  /// The scheduler's next answer to a step is lost.
  bool loses_answer = false;
};

} // namespace agora::simulation
