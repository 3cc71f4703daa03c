// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/messaging/session_frame.hpp"
#include "runtime/messaging/tcp_socket.hpp"
#include "runtime/security/access_guard.hpp"

#include <caf/fwd.hpp>

#include <cstdint>
#include <string>

namespace agora {

/// Lets other nodes reach `gateway` on a TCP port of this one.
/// @param port 0 lets the system choose.
/// @returns the port, or the error of tcp_listen or node_network::serve.
result<uint16_t> open_gate(caf::actor_system& system,
                           const gateway_actor& gateway,
                           const std::string& host, uint16_t port);

/// The same on a socket of tcp_listen, for a node that has to know its port
/// before it has a gateway. Who has dialed meanwhile is accepted now.
/// @param guard If set, peers need TLS and a credential.
result<uint16_t> open_gate(caf::actor_system& system,
                           const gateway_actor& gateway, bound_socket listener,
                           const guard_ptr& guard = nullptr);

/// Stops accepting connections on `port`. Open sessions stay.
void close_gate(caf::actor_system& system, uint16_t port);

} // namespace agora
