// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/compose/model/compose_model.hpp"
#include "runtime/node/command_line.hpp"
#include "tools/agora/output/console.hpp"

namespace agora {

/// Declares -f, -p, --env-file and --profile. These and later settings of `cmd`
/// come from flags only.
void add_project_options(command& cmd, compose::model_options& options);

/// Reads a project with this process's variables, and prints its warnings.
result<compose::model> read_project(compose::model_options options);

/// Adds `agora compose config`, which needs no cluster.
void add_compose_config_command(command& parent, const tool_settings& tool);

} // namespace agora
