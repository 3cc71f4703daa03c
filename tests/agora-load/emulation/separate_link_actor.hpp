// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/messaging/tcp_link_actor.hpp"

namespace agora::load {

/// A link that makes a connection for each request, a few at a time. Real
/// agents have a machine each; thousands of dialing threads on one core would
/// time out by themselves. Requests within a moment share a refusal.
link_actor spawn_separate_link(caf::actor_system& system);

} // namespace agora::load
