// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/mesos_api/api_server.hpp"
#include "actors/web/master_routes.hpp"

namespace agora::web {

/// Adds /ui, and the routes below /agora that it uses. A standby forwards those
/// to the leader, because a page cannot follow a redirect to another origin.
/// @param node Gets the metrics of these routes.
/// @param files The web UI, by file name. The texts must outlive `routes`.
void add_web_api(router& routes, master_handles& node,
                 const mesos::leader_link& link, const std::string& version,
                 const std::map<std::string, std::string_view>& files);

} // namespace agora::web
