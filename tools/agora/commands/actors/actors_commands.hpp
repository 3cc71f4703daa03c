// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/node/command_line.hpp"
#include "tools/agora/commands/app/app_commands.hpp"

namespace agora::actors_tool {

/// The arguments of `agora actors` that app_settings lacks.
struct actors_settings {
  std::string program;
  std::string image;
  std::optional<uint32_t> shards, members;
  std::optional<double> cpus;
  std::optional<memory_size> mem, size;
  std::optional<std::chrono::milliseconds> replace_after;
  /// A backup.
  std::string file;
  std::string actor, message, json, key;
  bool retries = false;
  bool drops = false;
  bool only_ca = false;
};

/// One run of such a command.
struct actors_request {
  const tool_settings& tool;
  const app_settings& app;
  const actors_settings& what;

  /// A request to the operator.
  result<json_value> ask(const char* method, const std::string& route,
                         const json_value& body = {}) const;

  /// The operator's view of the service `app.id`.
  result<json_value> service() const;

  /// Runs a command of runtime/contract/actor_members.hpp in a member.
  /// @param file Its input if that is `restore`, or else its output; -1 for
  ///        this process's output.
  status run_in_member(const json_value& view, uint32_t shard,
                       std::vector<std::string> words, int file = -1) const;
};

void add_actors_commands(command& line, const tool_settings& tool,
                         app_settings& app);

// actors_deploy.cpp
tool_exit deploy_actors(const actors_request& asked);

// program_image.cpp

/// Puts a program where the agents find it, and where a later build does not
/// change it.
/// @returns its `path`, and its `image` or `user`.
result<json_value> ship_program(const actors_request& asked);

// actors_views.cpp
std::string services_view(const json_value& answer, const view_style& style);
std::string service_view(const json_value& service, const view_style& style);

} // namespace agora::actors_tool
