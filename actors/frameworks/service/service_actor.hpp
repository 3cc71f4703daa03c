// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/api/api_call.hpp"
#include "actors/interfaces.hpp"
#include "actors/scheduler/framework_driver_actor.hpp"
#include "runtime/base/wall_clock.hpp"
#include "runtime/http/http_server.hpp"

namespace agora::service {

struct api_request {
  http_request request;
  http_reply_ptr reply;
};

/// SERVICE SCHEDULER: keeps apps and pods running, and serves their API.
using service_actor = scheduler_actor::extend<
  // From the HTTP server's thread.
  caf::reacts_to<api_request>,
  // From the driver.
  caf::reacts_to<scheduler_role>,
  // INTERNAL: a delay or a deadline is over.
  caf::reacts_to<caf::tick_atom>,
  // INTERNAL: decide on what has gathered while messages were handled.
  caf::reacts_to<caf::flush_atom>>;

struct service_options {
  node_description node;
  /// For ids and ports. No two schedulers may have the same.
  uint64_t seed = 0;
  /// Read once; the actor's own clock counts from there.
  wall_clock clock = system_wall_clock();
  std::chrono::milliseconds drain_timeout = default_drain_timeout;
  service_scope scope = {};
};

/// The driver's options for the service framework `node.name`: its key, its
/// address for the admin tool and for standbys, and no failover timeout.
driver_options service_driver_options(const node_description& node);

/// Starts a scheduler, which loads its state when it becomes active. It ends,
/// and its driver with it, when it abdicates or a write fails; its memory is
/// then ahead of the log, and a new one must take its place.
service_actor spawn_service_scheduler(caf::actor_system& system,
                                      const framework_driver_actor& driver,
                                      service_options options);

} // namespace agora::service

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::service::api_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::scheduler_role)
