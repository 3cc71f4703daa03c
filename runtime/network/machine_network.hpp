// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/network/address_plan.hpp"

#include <istream>
#include <string>
#include <string_view>
#include <vector>

// Whether this machine can join the cluster network. Nothing here starts a
// process.

namespace agora::network {

/// Names the missing programs and their Debian packages; empty if none is.
/// @param cni_plugin_dirs With colons between them.
std::string missing_for_network(const std::string& cni_plugin_dirs,
                                bool encrypt);

/// The routing table that leads packets for other machines into WireGuard. It
/// is also the priority of its rule.
inline constexpr uint32_t wireguard_route_table = 7053;

/// Whether an agent has made this device for its tunnel.
bool is_tunnel_device(std::string_view name);

/// A route that conflicts with `range`, as "10.216.3.0/24 on eth0", or empty.
/// The network's own routes do not count. Nor do wider ones through a gateway,
/// such as the default route, which say nothing of the addresses in use.
std::string overlapping_route(const subnet& range);

/// The same for `routes` in the format of /proc/net/route.
std::string overlapping_route(const subnet& range, std::istream& routes);

/// Those of /etc/resolv.conf, as IP:PORT.
std::vector<std::string> host_name_servers();

} // namespace agora::network
