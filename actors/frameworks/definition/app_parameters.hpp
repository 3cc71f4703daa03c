// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/findings.hpp"

#include "agora/service/definitions.pb.h"

namespace agora::service {

/// Whether a Docker parameter goes to the agent. The others are limits of the
/// task, or have no effect.
bool is_for_agent(const Docker::Parameter& parameter);

/// The app's `resourceLimits`, or else those of its Docker parameters.
ResourceLimits limits_of(const App& app);

/// Whether `tty` or a Docker parameter asks for a terminal.
bool has_terminal(const App& app);

/// Checks those that are not for the agent, and warns of any without effect.
/// @param path Of the list.
void validate_own_parameters(const App& app, const std::string& path,
                             findings& found);

} // namespace agora::service
