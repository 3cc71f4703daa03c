// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/site/volume_objects.hpp"
#include "tools/agora/client/cluster_client.hpp"

namespace agora {

result<session::VolumeList> list_volumes(cluster_client& masters);

/// Sends a volume_request, and again if a failover has lost it.
status change_named_volume(cluster_client& masters,
                           const session::ToolRequest& request);

/// Deletes its data for good. Fails while a task has it mounted.
inline status destroy_named_volume(cluster_client& masters,
                                   const named_volume& volume) {
  return change_named_volume(masters, volume_request(volume, {}));
}

/// The moves, restores and backups that the volumes of an app or a job are in.
std::vector<std::string> volume_states(cluster_client& masters,
                                       const json_value& explanation);

} // namespace agora
