// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/compose/model/compose_model.hpp"
#include "tools/agora/commands/app/app_commands.hpp"

namespace agora::compose {

/// What `up` says of its release.
struct release_flags {
  /// Unset: git's.
  std::optional<std::string> commit;
  std::string message;
  bool rolls_back = false;
  /// The project whose images it runs.
  std::string images_from;
  /// See ProjectRequest.
  std::vector<std::string> history;
};

/// The flags of `up` and `down` that app_settings lacks.
struct project_flags {
  model_options project;
  std::string registry;
  bool build = false;
  /// In MiB; 0 for the default.
  uint32_t build_mem = 0;
  std::vector<std::string> domains;
  std::vector<std::string> ports;
  bool detach = false;
  bool remove_orphans = false;
  bool volumes = false;
  std::optional<bool> docker_rules;
  bool sync = false;
  std::vector<std::string> sync_only;
  release_flags release;
  /// The directory into which a master has received the project.
  std::string upload;
  /// The id of its request; empty for a random one.
  std::string request;
};

/// Declares `up`, `down` and `compose`.
void add_commands(command& line, const tool_settings& tool, app_settings& app);

/// Declares `project`.
void add_project_commands(command& line, const tool_settings& tool,
                          app_settings& app);

/// Declares `cancel` below `project`.
void add_cancel_command(command& project, const tool_settings& tool,
                        app_settings& app);

/// Declares `remove` below `project`.
void add_remove_command(command& project, const tool_settings& tool,
                        app_settings& app);

status bring_up(const tool_settings& tool, const app_settings& app,
                const project_flags& flags);

status take_down(const tool_settings& tool, const app_settings& app,
                 const project_flags& flags);

/// @param request_id Empty for a random one.
status remove_project(const tool_settings& tool, const app_settings& app,
                      std::string name, std::string request_id);

} // namespace agora::compose
