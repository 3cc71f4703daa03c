// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/mesos_api/master/master_reader.hpp"
#include "actors/mesos_api/protocol/router.hpp"

namespace agora::mesos {

/// Adds /ui, and the routes below /agora that it uses. A standby forwards those
/// to the leader, because a page cannot follow a redirect to another origin.
/// @param files The web UI, by file name. The texts must outlive `routes`.
void add_web_api(router& routes, const master_handles& node,
                 const std::map<std::string, std::string_view>& files);

} // namespace agora::mesos
