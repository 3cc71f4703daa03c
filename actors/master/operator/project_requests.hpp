// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/security/project_access.hpp"
#include "storage/cluster/cluster_state.hpp"

#include "agora/session/tool.pb.h"

// What a project's token may see. What it may ask is in each row's for_project.

namespace agora {

/// Tells what in the cluster's state is one project's.
struct project_view {
  project_scope project;
  const cluster_state& state;

  bool has(const v1::FrameworkID& id) const;
  bool has(const v1::Resource& volume) const;
  bool has(const cluster::Transfer& transfer) const;
  bool has(const session::DemandSummary& one) const;
  /// The scheduler of its apps, or that of its jobs.
  bool has(const session::FrameworkSummary& one) const;
  /// Keeps the resources that tell nothing of other groups and tenants.
  void filter(google::protobuf::RepeatedPtrField<v1::Resource>* list) const;
};

/// Takes out of a response what is not the project's.
/// @returns false for a response that has no rule.
bool restrict_to_project(const project_scope& project,
                         const cluster_state& state,
                         session::ToolResponse& response);

} // namespace agora
