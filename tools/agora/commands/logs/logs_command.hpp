// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/commands/app/app_commands.hpp"

namespace agora {

/// What `logs`, `app logs` and `job logs` take besides app_settings. With any
/// of these, they print merged lines and not a file's bytes.
struct line_flags {
  std::optional<std::string> since, until, grep;
  std::optional<uint32_t> tail;
  bool previous = false;
  bool timestamps = false;
  bool standard_output = false;
  bool requests = false;

  bool operator==(const line_flags&) const = default;
};

void add_line_flags(command& cmd, line_flags& flags);

/// Prints the lines of the tasks that `app.id` names.
/// @param key_prefix Only tasks whose FRAMEWORK/TASK begins with it.
tool_exit show_lines(const tool_settings& tool, const app_settings& app,
                     const line_flags& flags,
                     const std::string& key_prefix = {});

void add_logs_command(command& line, const tool_settings& tool,
                      app_settings& app);

} // namespace agora
