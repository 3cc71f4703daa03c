// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/client/cluster_client.hpp"

namespace agora {

/// Updates the masters of the saved login, if `cluster` uses that login and
/// they may have changed. That takes one request on the open session. A failure
/// is ignored, because the command itself has its answer.
void refresh_login(cluster_client& cluster,
                   const std::vector<node_address>& masters,
                   const session::ToolRequest& answered);

} // namespace agora
