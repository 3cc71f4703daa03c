// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/planner/release_client.hpp"
#include "tools/agora/commands/compose/compose_commands.hpp"

namespace agora::compose {

/// Empty without git, or outside of a repository.
std::string ask_git(const std::string& directory,
                    std::initializer_list<const char*> words);

/// Each secret among them has its placeholder.
result<variables> stored_variables(release_client project);

/// Reads the project of `up` or `down`, with the variables that the cluster
/// keeps for it. With `flags.upload`, it first confines this process to that
/// directory for good, so it must come before any thread starts.
result<model> read_source(const tool_settings& tool, const app_settings& app,
                          const project_flags& flags);

void warn_of_unused_variables(const model& source);

/// Refuses values that only this computer has where the cluster keeps the
/// project's settings, since the same commit would give another release.
status check_stored_variables(const model& source, const project_flags& flags);

} // namespace agora::compose
