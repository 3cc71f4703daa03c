// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/scheduler/driver_options.hpp"

#include <string_view>

namespace agora {

// How a parent and the scheduler that it runs agree on the framework.

/// The variables that a parent sets. The agent adds AGORA_TASK_ID.
inline constexpr auto managed_id_variable = "AGORA_MANAGED_ID";
inline constexpr auto managed_role_variable = "AGORA_MANAGED_ROLE";
inline constexpr auto managed_path_variable = "AGORA_MANAGED_PATH";
inline constexpr auto managed_masters_variable = "AGORA_MANAGED_MASTERS";

/// `options` with what their managed identity implies, if they have one.
driver_options as_managed(driver_options options);

/// Puts `role` wherever the call names the default role "*".
void replace_default_role(v1::scheduler::Call& call, const std::string& role);

} // namespace agora
