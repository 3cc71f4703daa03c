// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/host_actor.hpp"
#include "actors/scheduler/framework_program.hpp"

namespace agora {
class node_control;
} // namespace agora

namespace agora::kit {

/// SCHEDULER KEEPER: keeps one driver with its scheduler running. One that has
/// lost its role knows an outdated state, so a new one takes its place and
/// stands by. An exit message ends the driver, and then the keeper.
using scheduler_keeper_actor = caf::typed_actor<
  // From the HTTP server. Without a scheduler, the dropped reply answers 503.
  caf::reacts_to<api_request>,
  // From the driver: the scheduler that it has started.
  caf::reacts_to<host_actor>,
  // From the driver: the master has accepted this process.
  caf::reacts_to<caf::ok_atom>,
  // INTERNAL: time for a new driver.
  caf::reacts_to<caf::tick_atom>>;

/// @param control Stops the process if no new scheduler can follow.
scheduler_keeper_actor spawn_scheduler_keeper(caf::actor_system& system,
                                              node_control& control,
                                              framework_options framework,
                                              host_options options);

/// Blocks until the keeper has ended.
void stop_scheduler_keeper(const scheduler_keeper_actor& keeper);

} // namespace agora::kit
