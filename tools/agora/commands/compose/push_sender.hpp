// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/commands/compose/compose_commands.hpp"

#include "agora/planning/uploads.pb.h"

namespace agora::compose {

/// In a master's child: releases the pushed commit as `up` does, if its branch
/// is the project's production branch.
status send_push(const tool_settings& tool, const app_settings& app,
                 project_flags flags, const planning::GitPush& push);

} // namespace agora::compose
