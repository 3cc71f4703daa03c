// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/security/project_access.hpp"
#include "storage/cluster/cluster_state.hpp"

#include "agora/session/tool.pb.h"

// What a project's token may ask of a master. Both functions refuse what they
// do not list, so a new row of the operator's table is closed to such a token.

namespace agora {

/// Authorizes a request of `who`, and narrows it to the project.
/// @param needs The permission of its row.
/// @returns errc::permission_denied.
status authorize_project_request(const session::Principal& who,
                                 permission needs,
                                 session::ToolRequest& request,
                                 const cluster_state& state);

/// Takes out of a response what is not the project's.
/// @returns false for a response that has no rule.
bool restrict_to_project(const project_scope& project,
                         const cluster_state& state,
                         session::ToolResponse& response);

} // namespace agora
