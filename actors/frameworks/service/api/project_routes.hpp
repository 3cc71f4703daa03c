// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/api/project_changes.hpp"

// The services' routes that are open to a project's token. A route that is not
// listed in project_routes.cpp is closed to it.

namespace agora::service {

bool is_project_action(std::string_view action);

/// Whether what the path names is the caller's project's.
/// @returns errc::permission_denied.
status check_project_path(std::string_view action, const kit::api_call& call,
                          const service_table& table);

/// Whether the samples for POST /agora/obstacles are. The scheduler asks the
/// master about them with its own token.
status check_project_samples(const project_scope& project,
                             const json_value& plan);

} // namespace agora::service
