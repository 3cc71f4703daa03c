// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/agent_options.hpp"
#include "actors/agent/isolation/isolation_settings.hpp"

namespace agora {

/// Sets who reaches the ports that Agora assigns, and at which address.
/// @param flag As isolation_flags::task_ports.
/// @pre `settings` has its network_address.
status choose_port_scope(const std::string& flag, const agent_options& options,
                         isolation_settings& settings);

/// Fails for a root agent that cannot guard its ports. It would take tasks with
/// ports, and fail each.
status check_port_rules(const isolation_settings& settings);

} // namespace agora
