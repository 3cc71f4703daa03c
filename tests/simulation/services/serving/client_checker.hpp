// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/simulation/services/serving/proxy_model.hpp"

namespace agora::simulation {

/// An app as its owner wants it, and what its clients may expect at present.
struct app_promise {
  /// Its last good version.
  served_app app;
  /// So many instances answer through the proxy, less those in `harmed`.
  size_t minimum = 0;
  /// How many ran when it last settled.
  size_t settled = 0;
  /// The tasks that a fault of their own or of their machine has hit.
  std::set<std::string> harmed = {};
  /// The tasks that nothing gives a reason to stop.
  std::set<std::string> kept = {};
};

/// Sends requests for each app through the proxy, all the time, and judges the
/// answers. It never looks at the scheduler's state.
class client_checker {
public:
  /// For a proxy to stop using an instance that has died.
  static constexpr std::chrono::seconds detection_limit{5};

  client_checker(world& sim, app_processes& processes, proxy_model& proxy);

  /// A fault is about to hit the process.
  void excuse(const app_process& process);

  /// How many instances the proxy uses that give the right answer. Any wrong
  /// answer is a violation.
  size_t count_answering(const served_app& app);

  uint64_t requests() const {
    return requests_;
  }

  std::map<app_kind, app_promise> promises;

  /// Until then, the routes may be those of a discovery that was stopped.
  world::time_point stale_until{};

private:
  void tick();
  void send_request(const served_app& app);

  world& sim_;
  app_processes& processes_;
  proxy_model& proxy_;
  world::time_point harmed_at_;
  uint64_t requests_ = 0;
};

} // namespace agora::simulation
