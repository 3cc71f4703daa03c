// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/client/services_client.hpp"

#include <chrono>
#include <set>

namespace agora {

// What --wait does. A deployment ends as soon as its instances run, as
// Marathon's clients expect. So the tool first follows the deployment, and then
// waits for the services' verdicts, which the scheduler makes.

using wait_deadline = std::chrono::steady_clock::time_point;

/// Follows a deployment on standard error.
/// @param last Gets the deployment as it was last seen.
/// @returns errc::conflict if it fails or a service cannot start, or
///          errc::timeout.
status follow_deployment(services_client& api, const tool_settings& tool,
                         const std::string& id, wait_deadline deadline,
                         json_value& last);

/// Waits until the present definition of a job has succeeded, unless the job is
/// suspended. A failure prints its output.
status await_job(services_client& api, const tool_settings& tool,
                 const std::string& id, wait_deadline deadline);

/// Waits until the verdicts of these apps and pods, and of all below these
/// groups, have succeeded.
/// @returns errc::conflict if one fails, or its service is changed or removed
///          meanwhile; or errc::timeout.
status await_health(services_client& api, const tool_settings& tool,
                    const std::set<std::string>& ids, wait_deadline deadline);

} // namespace agora
