// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/agora-load/cluster/load_cluster.hpp"

namespace agora::load {

struct tenants_load_settings {
  load_settings cluster{.agents = 100, .masters = {}};
  uint32_t tenants = 50;
  uint32_t apps = 100;
  uint32_t rounds = 20;
};

/// Measures a root with real tenant schedulers, whose apps run on emulated
/// agents: their creation, their memory, the restart of one, how one tenant's
/// flood of deployments slows another, and what each level of nesting costs.
int run_tenants(const tenants_load_settings& settings);

} // namespace agora::load
