// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/client/services_client.hpp"

namespace agora {

/// Why the tasks of one sample would not run: "cannot start: ...".
/// @param fit Gets the verdict on room. If that is an obstacle, it is the last.
result<std::vector<std::string>>
launch_obstacles(cluster_client& cluster, const std::string& framework,
                 const json_value& sample, v1::DemandStatus* fit = nullptr);

/// Asks the master about the `samples` of a dry run's plan, and warns on
/// standard error of each definition that it would refuse to launch, or that no
/// agent can hold, and of each canary in its `demands` that lacks room. These
/// are no errors: a secret or an agent may come later.
/// @param services As --services. A scheduler that is named by its URL may be
///        of another cluster, so nothing is checked for it.
void warn_of_obstacles(const tool_settings& tool, const std::string& services,
                       const json_value& plan);

/// Warns of each job that a canary of the plan names, and that is missing.
void warn_of_missing_checks(services_client& api, const json_value& plan);

/// Says so if the app of a sample names a repository that was never added;
/// otherwise empty. The app can start all the same.
std::string backup_obstacle(cluster_client& cluster,
                            const std::string& framework,
                            const json_value& sample);

/// Asks at a terminal. An ignored key is only a warning, but may cost an app
/// its domain or its volume, or run a job in a loop.
status check_ignored_keys_confirmed(const tool_settings& tool,
                                    const std::vector<api_warning>& warnings);

/// Of the service scheduler; empty if it does not answer. The samples of jobs
/// are checked as its tasks, because their own framework has the same policies,
/// and does not exist before the first job.
std::string framework_id_of(services_client& api);

} // namespace agora
