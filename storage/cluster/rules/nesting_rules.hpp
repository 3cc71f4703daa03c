// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/cluster/cluster_state.hpp"

#include <string>
#include <vector>

namespace agora {

// The preconditions of managed frameworks. As in cluster_rules.hpp, the leader
// checks them before it proposes, and the fold checks them again.

/// 0 for a framework without a parent.
inline uint32_t depth_of(const framework_record& framework) {
  return framework.lineage ? framework.lineage->depth() : 0;
}

/// What a ChildSet makes of the child and of the roles.
struct child_plan {
  v1::Lineage lineage;
  /// Of the scheduler's role, and of a tenant's own.
  role_configs roles;
};

/// Fails as holds_framework and config_after do, and with
/// errc::invalid_argument, errc::already_exists or errc::limit_reached if the
/// child does not fit into the tree.
result<child_plan> plan_child(const cluster_state& state,
                              const cluster::ChildSet& change);

/// A managed framework stays within its role, and only a parent subscribes in
/// the role of a child's scheduler. Fails with errc::invalid_argument.
status check_nested_roles(const cluster_state& state,
                          const v1::FrameworkInfo& info);

/// Fences a managed scheduler whose task has ended, is being killed, or is
/// older than the one that subscribed last. An empty `task` passes. Fails with
/// errc::stale_incarnation.
status check_scheduler_task(const cluster_state& state,
                            const v1::FrameworkID& framework,
                            const std::string& task);

/// Fails with errc::conflict if a managed framework sets the role's quota.
status check_not_managed(const cluster_state& state, const std::string& role);

/// Whether one of the framework's roles is a tenant's, or below it.
bool belongs_to_tenant(const cluster_state& state,
                       const framework_record& framework);

/// A framework and all below it, each after its children.
std::vector<framework_id> subtree_of(const framework_record& top);

} // namespace agora
