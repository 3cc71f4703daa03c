// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/client/cluster_client.hpp"
#include "tools/agora/drill/server_losses.hpp"
#include "tools/agora/output/console.hpp"

namespace agora::doctor {

/// Finds the masters, and the schedulers and balancers of the service
/// frameworks that no task runs.
result<drill::server_hosts> find_servers(const tool_settings& tool,
                                         cluster_client& leader,
                                         const session::FrameworkList& all);

} // namespace agora::doctor
