// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/agora-load/cluster/load_cluster.hpp"

namespace agora::load {

struct discovery_load_settings {
  uint32_t services = 1'000;
  uint32_t instances = 10;
  uint32_t rounds = 300;
  /// The service ports, from 10000, listen here.
  std::string service_host = "127.0.0.21";
};

/// Measures discovery with a real HAProxy: how soon a ready instance gets
/// requests, and what a change costs among 10 services and among all.
int run_discovery(const discovery_load_settings& settings);

} // namespace agora::load
