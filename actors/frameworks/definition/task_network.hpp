// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/service/definitions.pb.h"
#include "agora/v1/containers.pb.h"

// Where a task listens: on its agent's network, on the bridge, or on named
// networks. Only there does it have an address that other machines reach, and
// ports without a host port.

namespace agora::service {

inline constexpr const char* bridge_mode = "container/bridge";
inline constexpr const char* named_mode = "container";

/// One number for each port of a definition; 0 where it takes no host port.
using port_list = google::protobuf::RepeatedField<uint32_t>;

bool has_named_network(const App& app);

/// Whether it is on the bridge or on a named network.
bool has_own_network(const App& app);

bool takes_host_port(const App& app, int index);

/// Whether the definition says which host port that is.
bool names_host_port(const App& app, const PortDefinition& port);

/// Spreads the host ports that placement has `taken` over the app's ports.
port_list spread_host_ports(const App& app, const std::vector<uint32_t>& taken);

/// The port on which the task itself listens.
uint32_t inner_port(const App& app, const port_list& host_ports, int index);

/// Puts `info` on the app's own network.
void add_network(const App& app, const port_list& host_ports,
                 v1::ContainerInfo& info);

/// The named network through which clients reach the app: the first that a port
/// names, or else its first.
const std::string& routed_network(const App& app);

} // namespace agora::service
