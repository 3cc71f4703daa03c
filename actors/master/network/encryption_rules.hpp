// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/network/node_book.hpp"

// When the traffic between machines switches to WireGuard. Each machine must be
// able to follow, or the switch would cut it off.

namespace agora::network {

/// As in Update.tunnels_hosts. It follows from the log alone, so a new leader
/// tells the agents the same.
bool can_tunnel_hosts(const cluster_state& state);

/// The agents for which a switch waits. Unset if none is due.
std::optional<std::set<std::string>>
agents_delaying_encryption(const master_context& context,
                           const node_book& nodes);

} // namespace agora::network
