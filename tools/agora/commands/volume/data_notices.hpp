// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/json/json_value.hpp"
#include "tools/agora/output/console.hpp"

#include "agora/session/listings.pb.h"
#include "agora/session/sharing.pb.h"

// What a command says before it deletes or abandons data: a table of the
// volumes, and whether their data can come back. A notice is empty without
// volumes. If a lookup fails, the notice says less, and the command goes on: it
// may be the repair of that very failure.

namespace agora {

/// Prints a notice. It is the output of a dry run. Otherwise, and with JSON, it
/// goes to standard error, since scripts read the output.
void print_notice(const tool_settings& tool, const std::string& notice,
                  bool is_dry_run = false);

enum class data_fate {
  /// The volumes stay as they are, without a user.
  kept,
  /// Agents retain the data for a while.
  retained,
  destroyed,
};

std::string data_notice(const tool_settings& tool,
                        const session::VolumeList& list, data_fate fate);

/// For a volume that is destroyed, as a user names it. Empty unless exactly one
/// matches, since the command then fails.
std::string volume_data_notice(const tool_settings& tool,
                               const std::string& agent,
                               const std::string& role, const std::string& id);

/// @param services As --services.
/// @param apps A scheduler's list of {id, volumes}.
std::string app_data_notice(const tool_settings& tool,
                            const std::string& services, const json_array& apps,
                            data_fate fate);

/// For the volumes of frameworks and tenants that end.
std::string framework_data_notice(const tool_settings& tool,
                                  const session::FrameworkList& ending);

/// For the tenants and frameworks that a site's changes delete.
std::string pruned_data_notice(const tool_settings& tool,
                               const json_array& changes);

/// For an agent that is marked gone. It says what each app does next.
std::string agent_data_notice(const tool_settings& tool,
                              const v1::AgentID& agent);

} // namespace agora
