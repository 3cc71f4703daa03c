// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/security/key_follower.hpp"
#include "runtime/workers/owned_actor.hpp"

namespace agora {

struct security_options {
  certificate_keeper keeper;
  key_follower keys;
  guard_ptr guard;
  /// As master_link::ask.
  std::function<void(session::ToolRequest, master_link::callback)> ask_masters;
  /// Runs in a job each second; may be empty.
  std::function<void()> each_second = {};
  wall_clock wall = system_wall_clock();
};

/// Each second, the actor "node security" checks the tokens of open streams,
/// sends audit records to the leader, and keeps the node's certificates and
/// keys current. Only the latter waits for the disk, in the lane "node keys".
owned_actor spawn_security(caf::actor_system& system, security_options options);

} // namespace agora
