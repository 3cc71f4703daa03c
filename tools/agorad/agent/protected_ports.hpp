// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/resources/ranges.hpp"
#include "tools/agorad/agent_node.hpp"

namespace agora {

/// The ports that tenants' tasks must not bind, although the agent does not
/// offer them. A tenant can get a certificate for its machine's address, so on
/// the port of a node that restarts it could pose as that node.
/// @returns errc::invalid_config.
result<ranges> protected_ports(const agent_node_settings& settings);

} // namespace agora
