// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/commands/run_commands.hpp"

namespace agora {

/// A console is a job, whose id is that of its app or job, this, and a number.
inline constexpr const char* console_infix = "/_console.";

/// `agora run --like`: runs a command in a new container like that of an app or
/// a job.
/// @param services A name or URLs; see services_client.
/// @returns its exit code.
int run_like_app(const tool_settings& settings, const std::string& services,
                 const work_settings& work,
                 const std::vector<std::string>& words);

} // namespace agora
