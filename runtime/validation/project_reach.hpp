// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/contract/project_scope.hpp"
#include "runtime/validation/container_options.hpp"

#include "agora/v1/tasks.pb.h"

// The task policy is a role's, and all projects of a role share it. These rules
// keep one project's tasks from the others, whatever that policy allows.
// Schedulers apply them to definitions, and agents to running containers.

namespace agora {

/// The first thing by which a task could reach beyond the project, as in "the
/// host path /etc"; empty if there is none.
/// @param in_group It is a container of a pod, and may share the pod's IPC.
std::string reach_of(const project_scope& project,
                     const v1::CommandInfo& command,
                     const container_options& options, bool in_group);

std::string reach_of(const project_scope& project, const v1::TaskInfo& task,
                     bool in_group);

/// The errc::permission_denied for a definition that has `reach`.
status refuse_reach(const std::string& id, const std::string& reach);

/// The same for an app or a job that someone else has given it. A change, or a
/// command in its container, would let the token use that.
status refuse_foreign(const std::string& id, const std::string& reach);

} // namespace agora
