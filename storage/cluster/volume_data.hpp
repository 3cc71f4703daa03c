// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/cluster/cluster_records.hpp"

#include <algorithm>

// An agent cannot tell a new volume from one whose disk was replaced. So the
// log notes in agent_record::data which volumes have had data, and a launch on
// one of those fails if the data is missing.

namespace agora {

/// Whether the volume replaces that of a gone agent, and no data has come yet.
inline bool has_only_lost(const cluster::VolumeData& record) {
  return record.has_lost() && record.since_ns() == 0;
}

/// Null if the volume has never had data.
template <class Agent>
auto* find_volume_data(Agent& agent, std::string_view role,
                       std::string_view id) {
  auto found = std::ranges::find_if(agent.data, [&](const auto& one) {
    return one.id() == id && one.role() == role;
  });
  return found != agent.data.end() ? &*found : nullptr;
}

template <class Agent>
auto* find_volume_data(Agent& agent, const resource_tag& volume) {
  return find_volume_data(agent, volume.role(), volume.volume()->id);
}

} // namespace agora
