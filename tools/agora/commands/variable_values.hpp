// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/node/command_line.hpp"
#include "tools/agora/client/services_client.hpp"

// Passwords often stand in plain variables, and a viewer's screen is often
// shared. So a viewer's tables hide their values. This is no access control:
// the API and JSON output have them.

namespace agora {

/// Declares --show-values.
void add_show_values_flag(command& cmd);

/// Hides the values in a definition, or in a list of {key, from, to}, if the
/// caller is a viewer and has not given that flag.
json_value hide_values_from_viewer(services_client& api, json_value shown);

} // namespace agora
