// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/state/master_context.hpp"

#include <optional>

namespace agora {

/// A task's addresses on the named networks that its launch has asked for. An
/// executor's claim of other networks does not count.
/// @param only The name of one network; empty for all.
std::vector<std::string> named_addresses(const task_record& task,
                                         std::string_view only = {});

// What watches and the admin tool are told of frameworks and their tasks.

inline uint64_t restarts_of(const framework_record& framework) {
  return std::max<uint64_t>(framework.schedulers, 1) - 1;
}

bool has_own_catalog(const framework_record& framework);

v1::FrameworkCounts counts_of(const master_context& context,
                              const framework_record& framework);

v1::FrameworkStatus describe_framework(const master_context& context,
                                       const framework_record& framework);

/// Nothing for a task without DiscoveryInfo.
std::optional<v1::DiscoveredTask>
describe_discovered(const master_context& context, const task_record& task);

/// Unset for a task that no catalog can list.
std::optional<v1::Placements::Task> describe_placement(const task_record& task);

/// What the policies at and below `role` allow.
v1::NetworkGrants describe_network_grants(const cluster_state& state,
                                          const std::string& role);

/// Leaves the mark of claimed networks on an agent's status only where the log
/// lacks the launch, so other frameworks read just what their executor wrote.
void screen_networks(const task_record& task, v1::TaskStatus& update);

v1::Placements::Agent describe_placement(const master_context& context,
                                         const agent_id& id);

} // namespace agora
