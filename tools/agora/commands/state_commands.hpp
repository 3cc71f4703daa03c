// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/output/console.hpp"

#include <string>

// What frameworks have stored in the cluster's log for themselves.

namespace agora {

/// Lists the keys of a framework's state that begin with `prefix`.
tool_exit show_state(const tool_settings& settings,
                     const std::string& framework, const std::string& prefix);

/// Prints what one key holds, byte for byte.
tool_exit show_state_value(const tool_settings& settings,
                           const std::string& framework,
                           const std::string& key);

} // namespace agora
