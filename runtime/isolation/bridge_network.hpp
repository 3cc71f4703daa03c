// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/isolation/cni_config.hpp"

#include <string>

namespace agora {

/// Why containers cannot use the bridge; empty if they can.
std::string missing_for_bridge(const cni_settings& settings);

/// The built-in network: a bridge on the host, with NAT.
/// @param masquerades The plugin makes the rules for that.
/// @param has_resolver The gateway is the containers' name server.
cni_network bridge_network(const cni_settings& settings, bool masquerades,
                           bool has_resolver);

} // namespace agora
