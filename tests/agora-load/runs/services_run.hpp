// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/agora-load/cluster/load_cluster.hpp"

namespace agora::load {

struct services_load_settings {
  load_settings cluster;
  uint32_t apps = 10'000;
  uint32_t instances = 5;
  uint32_t subscribers = 100;
  std::chrono::milliseconds autoscaled{0};
};

/// Measures the service framework: a change of one app among few and among
/// many, the start of all, the delivery of events, and a standby's takeover.
int run_services(const services_load_settings& settings);

} // namespace agora::load
