// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/planning/cluster_access.hpp"
#include "tools/agora/client/cluster_client.hpp"

namespace agora {

struct tool_settings;

inline planning::master_call calls_of(cluster_client& masters) {
  return std::bind_front(&cluster_client::ask, &masters);
}

/// The result refers to `masters`.
/// @param services A name or URLs; see services_client.
planning::cluster_access access_of(const tool_settings& tool,
                                   cluster_client& masters,
                                   const std::string& services = {});

} // namespace agora
