// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/messaging/tcp_gate.hpp"

#include "runtime/messaging/node_network.hpp"

#include <utility>

namespace agora {

result<uint16_t> open_gate(caf::actor_system& system,
                           const gateway_actor& gateway,
                           const std::string& host, uint16_t port) {
  auto listener = tcp_listen(host, port);
  if (!listener)
    return std::move(listener.error());
  return open_gate(system, gateway, std::move(*listener));
}

result<uint16_t> open_gate(caf::actor_system& system,
                           const gateway_actor& gateway, bound_socket listener,
                           const guard_ptr& guard) {
  if (auto bad = node_network::of(system).serve(std::move(listener.socket),
                                                listener.port, gateway, guard))
    return bad;
  return listener.port;
}

void close_gate(caf::actor_system& system, uint16_t port) {
  node_network::of(system).close(port);
}

} // namespace agora
