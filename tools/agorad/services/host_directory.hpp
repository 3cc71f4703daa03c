// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/security/master_link.hpp"

namespace agora {

/// Keeps the answer to a scheduler's GET /agora/hosts up to date, by an actor.
/// Discovery asks there, because it knows no master, and its token may not list
/// them. The masters are polled only while clients ask, and the actor ends
/// with `masters`.
/// @returns a function that gives that answer (see describe_hosts), or nothing
///          without a recent one of the leader. It is thread-safe, and never
///          blocks.
std::function<std::string()> spawn_host_directory(caf::actor_system& system,
                                                  const masters_actor& masters);

} // namespace agora
