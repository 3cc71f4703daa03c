// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "tools/agora/client/planning_access.hpp"

#include <string>

// What a user means by an id that may be abbreviated.

namespace agora {

/// A framework, by its id, the beginning or end of it, its path or its name.
/// Fails: errc::not_found, errc::conflict if several are meant,
/// errc::unreachable.
/// @param tenant A path may be relative to this one.
result<session::FrameworkSummary>
find_framework(cluster_client& cluster, const std::string& text,
               const std::string& tenant = {});

/// All frameworks that have not ended. Fails: errc::unreachable.
result<session::FrameworkList> living_frameworks(cluster_client& cluster);

using planning::find_managed;

/// The tenant with this path. Fails: errc::not_found.
result<session::FrameworkSummary> find_tenant(cluster_client& cluster,
                                              const std::string& path);

/// What a framework has stored for itself. Fails: errc::unreachable.
result<session::StateList> framework_state(cluster_client& cluster,
                                           const v1::FrameworkID& framework,
                                           session::ListState list);

/// An agent, by its id, the beginning or end of it, or a host that has no other.
/// Fails likewise.
result<session::AgentSummary> find_agent(cluster_client& cluster,
                                         const std::string& text);

/// A task, also one that has ended, with its TaskInfo: by its id or the
/// beginning or end of it; FRAMEWORK/TASK if tasks of several frameworks have
/// that id. One that only the history has needs its whole id, and lacks the
/// TaskInfo. Fails likewise.
result<session::TaskSummary> find_task(cluster_client& cluster,
                                       const std::string& text);

/// The same for an id from the user. Unless `tenant` is empty, the task must be
/// that tenant's, or of one below it.
result<session::TaskSummary> find_task_of(cluster_client& cluster,
                                          const std::string& tenant,
                                          const std::string& text);

/// An orphan, by the id of its task. Fails likewise.
result<session::Orphan> find_orphan(cluster_client& cluster,
                                    const std::string& text);

/// Whom this process's token stands for.
result<session::Principal> own_principal(cluster_client& cluster);

} // namespace agora
