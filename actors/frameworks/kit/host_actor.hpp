// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/scheduler_api.hpp"
#include "actors/frameworks/kit/scheduler_machine.hpp"
#include "actors/interfaces.hpp"
#include "actors/scheduler/framework_driver_actor.hpp"
#include "runtime/base/wall_clock.hpp"
#include "runtime/http/http_server.hpp"

namespace agora::kit {

struct api_request {
  http_request request;
  http_reply_ptr reply;
};

/// HOST: runs one scheduler's machine and API. It loads the state, writes the
/// commits, and keeps the time.
using host_actor = scheduler_actor::extend<
  // From the HTTP server's thread.
  caf::reacts_to<api_request>,
  // From the driver.
  caf::reacts_to<scheduler_role>,
  // INTERNAL: a delay or a deadline is over.
  caf::reacts_to<caf::tick_atom>,
  // INTERNAL: decide on what has gathered while messages were handled.
  caf::reacts_to<caf::flush_atom>>;

/// What a framework gives to the host. `api` may refer to `machine`.
struct hosted_scheduler {
  std::unique_ptr<scheduler_machine> machine;
  std::unique_ptr<scheduler_api> api;
};

struct host_options {
  node_description node;
  /// See host_driver_options.
  driver_options driver;
  /// Called with `seed` for each new scheduler.
  std::function<hosted_scheduler(uint64_t)> make;
  /// For ids and ports. No two schedulers may have the same.
  uint64_t seed = 0;
  /// Read once; the actor's own clock counts from there.
  wall_clock clock = system_wall_clock();
};

/// What a host needs of its driver: standby under `key`, the API's address,
/// explicit acknowledgements, and no failover timeout.
driver_options host_driver_options(std::string key,
                                   const node_description& node);

/// Starts a scheduler, which loads its state when it becomes active. It ends,
/// and its driver with it, when it abdicates or a write fails; its memory is
/// then ahead of the log, and a new one must take its place.
host_actor spawn_host(caf::actor_system& system,
                      const framework_driver_actor& driver,
                      host_options options);

} // namespace agora::kit

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::kit::api_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::scheduler_role)
