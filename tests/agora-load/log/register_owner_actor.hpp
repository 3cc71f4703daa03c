// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/interfaces.hpp"
#include "tests/agora-load/log/register_desk.hpp"

#include "agora/session/tool.pb.h"

#include <caf/typed_event_based_actor.hpp>

#include <functional>
#include <map>
#include <string>

namespace agora::load {

/// REGISTER OWNER: applies a measured log, in the place of a master.
using register_owner_actor = caf::typed_actor<
  // From sessions of clients, and of the run's own questions.
  caf::reacts_to<session_up, session_actor>, caf::reacts_to<session_down>,
  caf::reacts_to<session_number, session::SchedulerToMaster>,
  caf::reacts_to<session_number, session::ToolRequests>,
  // From the log replica.
  caf::reacts_to<committed_entries>, caf::reacts_to<state_installed>,
  caf::reacts_to<log_leadership>,
  // INTERNAL: propose what has gathered while messages were handled.
  caf::reacts_to<caf::flush_atom>>;

struct register_owner_state {
  static inline const char* name = "register-owner";

  struct session_entry {
    session_actor actor;
    session::PeerKind kind = session::PEER_KIND_UNKNOWN;
  };

  register_desk desk;
  log_actor log;
  local_gateway_actor gateway;
  /// HOST:PORT of this member.
  std::string own_address;
  std::function<void(const status&)> on_failure;
  /// As it was told last.
  log_leadership standing;
  std::map<session_number, session_entry> sessions;
  bool flushing = false;
};

struct register_owner_begin {
  /// HOST:PORT of this member, as clients are told it.
  std::string own_address;
  /// The process has to end.
  std::function<void(const status&)> on_failure;
  /// Spawns the actors beside it. Called once, before any message comes.
  std::function<master_companions(const register_owner_actor&)> companions;
};

register_owner_actor::behavior_type register_owner(
  register_owner_actor::stateful_pointer<register_owner_state> self,
  register_owner_begin begin);

} // namespace agora::load
