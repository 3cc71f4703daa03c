// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <string>
#include <vector>

// Whoever reaches a node without security can run commands as the user of its
// agents, who is often root. Loopback keeps other machines out, but not the
// other users of this one.

namespace agora {

class command;

/// Declares --allow-user.
void add_allow_user_option(command& cmd, std::vector<std::string>& users);

/// `users`, and the one who has started this process through sudo.
std::vector<std::string> with_sudo_user(std::vector<std::string> users);

/// From now on, this process' ports without security serve only root, its own
/// user, with_sudo_user(users), and what the nodes of those have started.
/// @param users Names or numbers; "*" for everyone.
/// @returns errc::invalid_config for an unknown name.
status serve_only_users(const std::vector<std::string>& users);

} // namespace agora
