// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include "agora/v1/tasks.pb.h"

namespace agora {

inline constexpr int health_checks_limit = 16;

using command_validator = status (*)(const char* field, const v1::CommandInfo&);

/// Validates a task's health checks and its check.
/// @returns errc::invalid_argument that names the field.
status validate_checks(const v1::TaskInfo& task,
                       command_validator validate_command);

} // namespace agora
