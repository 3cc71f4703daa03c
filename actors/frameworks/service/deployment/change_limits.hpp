// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/deployment/service_change.hpp"

namespace agora::service {

/// Of all services of one scheduler.
inline constexpr size_t all_instances_limit = 250'000;

/// How many of `wanted` further instances the scheduler can take now.
size_t instances_that_fit(const service_table& table, size_t wanted);

/// project_bytes_limit, or less in a scheduler with little memory or state.
size_t project_bytes_in(const kit::state_budget& budget);

/// Names that limit, and what raises it.
std::string project_too_large_text(const kit::state_budget& budget);

/// Checks that a change, its rollback and the deletion of what it creates each
/// can be stored atomically, and that the result fits the framework's state. A
/// write that the log refuses would end the scheduler.
void check_change_limits(const service_change& change,
                         const service_table& table, findings& found);

} // namespace agora::service
