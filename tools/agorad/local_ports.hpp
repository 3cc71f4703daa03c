// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/resources/ranges.hpp"

namespace agora {

/// How many agents of `agorad local` get ports of their own.
inline constexpr uint32_t local_port_ranges = 10;

/// The ports that such an agent offers. They avoid Linux's ephemeral ports,
/// where an outgoing connection can take a task's port.
/// @param index From 0, and below local_port_ranges.
interval local_agent_ports(uint32_t index);

} // namespace agora
