// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/client/cluster_client.hpp"

namespace agora {

struct tool_settings;

/// The scheme and address of the leader's HTTP port.
/// @returns errc::unreachable while no master leads.
result<std::string> leader_origin(cluster_client& masters);

/// A POST to one of the routes of docs/reference/planning-api.md.
struct planning_call {
  /// After /agora/v1/.
  std::string route;
  const google::protobuf::Message& request;
  /// Whether a repeat could do it twice.
  bool is_change = false;
};

/// Has the leader decide, so that there is one judge whatever the tool's
/// release. While the leader or a scheduler is away, it asks again until the
/// tool's timeout.
/// @returns the leader's refusal; errc::invalid_config for one of a field.
status plan_at_leader(const tool_settings& tool, cluster_client& masters,
                      const planning_call& call,
                      google::protobuf::Message& answer);

/// A service scheduler, as the leader's planners take it. At most one is set.
struct scheduler_name {
  std::string tenant;
  std::string services;
};

/// The scheduler that --tenant and --services mean. The leader follows no URL
/// of a client, so the scheduler at a URL is asked who it is.
result<scheduler_name> name_scheduler(const tool_settings& tool,
                                      cluster_client& masters,
                                      const std::string& services);

} // namespace agora
