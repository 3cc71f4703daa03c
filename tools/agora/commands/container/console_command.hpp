// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/commands/run_commands.hpp"

namespace agora {

/// `agora run --like`: runs a command in a new container like that of an app or
/// a job.
/// @param services A name or URLs; see services_client.
/// @returns its exit code.
int run_like_app(const tool_settings& settings, const std::string& services,
                 const work_settings& work,
                 const std::vector<std::string>& words);

} // namespace agora
