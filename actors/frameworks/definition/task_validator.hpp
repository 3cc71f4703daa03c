// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/findings.hpp"

#include "agora/service/definitions.pb.h"

namespace agora::service {

/// Validates constraints and ports.
void validate_placement(const App& app, const std::string& path,
                        findings& found);

/// Validates `role` and `acceptedResourceRoles`.
void validate_roles(const App& app, const std::string& path, findings& found);

/// Validates the command with its container, executor, variables and artifacts.
void validate_command(const App& app, const std::string& path, findings& found);

void validate_priority(const App& app, bool is_gang, const std::string& path,
                       findings& found);

} // namespace agora::service
