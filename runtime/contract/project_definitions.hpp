// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>

// What a service scheduler and the planner of `up` agree on.

namespace agora {

/// Marks a project's apps and jobs, since its group may hold others too.
inline constexpr const char* project_member_label = "compose.project";

/// Of the `fields` of all apps, jobs and rules of a project, as compact JSON.
/// One request releases that much, whatever the size of the release before it.
/// A scheduler with little memory or state answers 413 earlier.
inline constexpr size_t project_bytes_limit = size_t{4} << 20;

} // namespace agora
