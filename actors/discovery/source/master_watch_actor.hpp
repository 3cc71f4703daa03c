// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/interfaces.hpp"
#include "actors/interfaces.hpp"
#include "runtime/messaging/address.hpp"

namespace agora::discovery {

/// MASTER WATCH: stands in for a root that is away. It watches the placements
/// at the leading master, and gets tickets for tenants there. It also finds
/// the scheduler of an automatic source. With neither job, it only keeps idle
/// sessions, through which the process learns of new masters.
using master_watch_actor = dialing_owner<session::MasterToScheduler>::extend<
  // From discovery. Fails: as tool_session_actor.
  caf::replies_to<ticket_request>::with<std::string>>;

struct master_watch_options {
  /// The root's number as a source, and its framework id if it is away.
  size_t root = 0;
  std::string root_id;
  /// At least one.
  std::vector<node_address> masters;
  bool finds_scheduler = false;
};

/// It sends master_update to `owner`, and runs until it is sent an exit.
master_watch_actor spawn_master_watch(caf::actor_system& system,
                                      const discovery_actor& owner,
                                      master_watch_options options);

} // namespace agora::discovery
