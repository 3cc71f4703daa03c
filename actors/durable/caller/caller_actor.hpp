// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/durable/caller/call_router.hpp"
#include "actors/session/session_machine.hpp"
#include "runtime/messaging/tcp_link_actor.hpp"

namespace agora::shards {

/// How members and callers introduce themselves. It names no release: users'
/// programs may skip some.
inline constexpr const char* actors_software = "durable actors";

struct caller_options {
  /// Of some members, as HOST:PORT. They name the others.
  std::set<std::string> addresses;
  link_actor link;
  /// See call_router.
  std::string id_prefix;
  std::chrono::milliseconds timeout{30'000};
  /// Of the pauses between dials; unset: by chance.
  std::optional<uint64_t> scatter_seed = {};
};

session_limits caller_session_limits();

caller_actor spawn_caller(caf::actor_system& system, caller_options options);

} // namespace agora::shards
