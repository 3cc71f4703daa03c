// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/network/machine_addresses.hpp"

#include "agora/cluster/network.pb.h"

#include <algorithm>

namespace agora::network {

/// Whether the network is to switch to WireGuard by itself: a machine has a
/// public address, and the operator has made no choice. The leader switches
/// once each agent has reached all others that way, so that no traffic stops at
/// a closed port. A lone machine could prove nothing.
/// @param nodes A map whose values are cluster::NetworkNode.
template <class Nodes>
bool awaits_encryption(const cluster::NetworkSettings& settings,
                       const Nodes& nodes) {
  return !settings.has_encrypt() && nodes.size() > 1
         && std::ranges::any_of(nodes, [](const auto& entry) {
              return is_public_ipv4(entry.second.address());
            });
}

} // namespace agora::network
