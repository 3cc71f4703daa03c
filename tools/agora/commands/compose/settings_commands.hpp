// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/commands/compose/compose_commands.hpp"

namespace agora::compose {

/// Declares `variables`, `set`, `unset` and `share` below `project`.
void add_settings_commands(command& project, const tool_settings& tool,
                           app_settings& app);

} // namespace agora::compose
