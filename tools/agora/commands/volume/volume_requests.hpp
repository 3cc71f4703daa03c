// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/site/volume_objects.hpp"
#include "tools/agora/client/cluster_client.hpp"

namespace agora {

result<session::VolumeList> list_volumes(cluster_client& masters);

/// The moves, restores and backups that the volumes of an app or a job are in.
std::vector<std::string> volume_states(cluster_client& masters,
                                       const json_value& explanation);

} // namespace agora
