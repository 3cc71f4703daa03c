// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/simulation/services/serving/client_checker.hpp"

namespace agora::simulation {

/// Sends each app the load that its instances are meant for, by the proxy's
/// weights, and checks the share of flaky versions. Good versions fail 0.5 % of
/// the requests.
class load_checker {
public:
  load_checker(world& sim, app_processes& processes, proxy_model& proxy,
               const client_checker& clients);

  uint64_t flaky_requests() const {
    return flaky_requests_;
  }

private:
  void tick();
  void send_load(const app_promise& promise);

  world& sim_;
  app_processes& processes_;
  proxy_model& proxy_;
  const client_checker& clients_;
  random_source random_;
  uint64_t flaky_requests_ = 0;
};

} // namespace agora::simulation
