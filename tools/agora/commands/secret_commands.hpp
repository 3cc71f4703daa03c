// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/commands/access/access_commands.hpp"

namespace agora {

class services_client;

/// The role that the command names, or else the caller's, or "*".
result<std::string> role_of_secret(access_call& call);

/// Sets a secret of that role. Its value then holds for all releases.
status rotate_secret(access_call& call, const std::string& name,
                     const std::string& value);

/// Asks at a terminal for one line, which is not shown. From a pipe it takes
/// all, except the newline that ends a single line.
std::string read_secret_line(const std::string& name);

/// Declares `secret`.
void add_secret_commands(command& line, const tool_settings& tool,
                         access_settings& with);

/// A sentence for each app at or below `path` that runs with an earlier value
/// of a secret. There are none if the masters do not answer.
std::vector<std::string> describe_changed_secrets(services_client& api,
                                                  const tool_settings& tool,
                                                  const std::string& path);

} // namespace agora
