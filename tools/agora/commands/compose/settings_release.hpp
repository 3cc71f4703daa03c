// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/planner/release_client.hpp"
#include "tools/agora/commands/compose/compose_commands.hpp"

namespace agora::compose {

/// Releases the stored settings with the files and images of the project's
/// latest release, and replaces the instances whose secrets were rotated.
/// @param named The variables that the command has set or unset.
status release_settings(const tool_settings& tool, const app_settings& app,
                        release_client releases, release_flags flags,
                        const std::set<std::string>& named);

/// After a rollback: names the stored variables that the next release would
/// change again.
void warn_of_unreleased_variables(release_client releases);

} // namespace agora::compose
