// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/output/console.hpp"

#include "agora/doctor/runtime.pb.h"

// These ask by HTTP only, because the master's own actor serves each session,
// and may be the one that is stuck.

namespace agora {

/// Asks the first master that answers.
/// @param address As in a RuntimeQuery. The URL of a node is asked directly.
result<doctor::RuntimeList> read_runtimes(const tool_settings& tool,
                                          const std::string& address);

/// @param master One of tool_settings::masters.
result<doctor::NodeRuntime> read_own_runtime(const node_address& master);

} // namespace agora
