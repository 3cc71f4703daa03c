// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agorad/agent_node.hpp"

namespace agora {

/// What `agorad check` is told on its command line.
struct machine_check_settings {
  agent_node_settings agent;
  /// Names of features, or "all".
  std::vector<std::string> required;
};

/// Declares the settings of an agent, and --require.
void add_check_options(command& cmd, machine_check_settings& settings);

/// Runs an agent's probes in a directory and cgroups of its own, and prints
/// what they find. It opens no port and no store.
/// @returns 0 if an agent can run tasks and has the required features, 2 for a
///          wrong setting, and else 1.
int run_machine_check(machine_check_settings settings);

} // namespace agora
