// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/interfaces.hpp"
#include "actors/mesos_api/protocol/router.hpp"

namespace agora::mesos {

/// Adds POST /api/v1/executor.
void add_executor_api(router& routes, caf::actor_system& system,
                      const agent_actor& agent);

} // namespace agora::mesos
