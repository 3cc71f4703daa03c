// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/planning/cluster_access.hpp"

namespace agora {

/// The service scheduler that a command means.
/// @param all The frameworks that the caller may see.
/// @param tenant A tenant's path. Without it, `name` is that of a framework, or
///        empty for the default one, the only one or the caller's tenant.
/// @param own_role Gives the role that the caller's token is limited to.
/// @returns errc::unreachable while that scheduler may yet come.
result<session::FrameworkSummary>
find_scheduler(const session::FrameworkList& all, const std::string& tenant,
               const std::string& name,
               const std::function<std::string()>& own_role);

} // namespace agora
