// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agorad/setup/machine_plan.hpp"
#include "tools/agorad/setup/setup_command.hpp"

// Both check all that they can before they change anything. With --foreground,
// they return when the nodes have ended.

namespace agora::setup {

/// `agorad init`.
status init_machine(const setup_settings& settings);

/// `agorad join`.
status join_machine(const setup_settings& settings);

} // namespace agora::setup
