// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/client/services_client.hpp"

namespace agora {

/// What keeps the definitions of a dry run's plan from working; see
/// find_obstacles.
result<json_array> obstacles_of(services_client& api, const json_value& plan);

/// Prints those on standard error, and warns of each canary in the plan's
/// `demands` that lacks room.
/// @param services As --services. A scheduler that is named by its URL may be
///        of another cluster, so nothing is checked for it.
void warn_of_obstacles(services_client& api, const tool_settings& tool,
                       const std::string& services, const json_value& plan);

/// Warns of each job that a canary of the plan names, and that is missing.
void warn_of_missing_checks(services_client& api, const json_value& plan);

/// Asks at a terminal. An ignored key is only a warning, but may cost an app
/// its domain or its volume, or run a job in a loop.
status check_ignored_keys_confirmed(const tool_settings& tool,
                                    const std::vector<api_warning>& warnings);

/// Of the service scheduler; empty if it does not answer. The samples of jobs
/// are checked as its tasks, because their own framework has the same policies,
/// and does not exist before the first job.
std::string framework_id_of(services_client& api);

/// Refuses a dry run's `plan` that names a missing or malformed list of users.
/// The balancers would close its paths at once.
status check_user_lists(services_client& api, json_value plan);

} // namespace agora
