// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/node/command_line.hpp"
#include "tools/agora/output/console.hpp"

namespace agora {

/// Adds `agora new`, which needs no cluster.
void add_new_command(command& line, const tool_settings& tool);

} // namespace agora
