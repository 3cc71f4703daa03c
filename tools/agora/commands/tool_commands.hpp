// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/node/command_line.hpp"
#include "tools/agora/commands/access/access_commands.hpp"
#include "tools/agora/commands/app/app_commands.hpp"
#include "tools/agora/commands/backup_command.hpp"
#include "tools/agora/commands/container/container_commands.hpp"
#include "tools/agora/commands/inspect_commands.hpp"
#include "tools/agora/commands/job/job_commands.hpp"
#include "tools/agora/commands/log_commands.hpp"
#include "tools/agora/commands/masters_flag.hpp"
#include "tools/agora/commands/sharing/nesting_commands.hpp"
#include "tools/agora/commands/run_commands.hpp"
#include "tools/agora/commands/sharing/sharing_commands.hpp"
#include "tools/agora/output/console.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace agora {

/// The command line of the admin tool: which command takes what.
struct tool_commands {
  command_line line{"agora", "Runs work in an Agora cluster. See also cp, "
                             "volume, token and agora-postgres."};
  tool_settings settings;
  /// Goes into `settings` after parsing.
  masters_flag named_masters{settings.masters};
  task_filter tasks;
  work_settings work;
  batch_settings batch;
  app_settings app;
  job_settings job;
  sharing_settings sharing;
  nesting_settings nesting;
  container_settings containers;
  access_settings access;
  log_query log;
  backup_query backup;
  std::vector<std::string> words;
  std::string id;
  std::string where;
  std::string key;
  std::string prefix;
  uint32_t number = 0;
  bool ended = false;
  bool as_tree = false;
  bool force = false;

  tool_commands();

private:
  void add_guide();
  void add_inspection();
  void add_state();
  void add_changes();
  void add_masters();
  void add_log();
  void add_backup();
  void add_work();
  void add_work_options(command& cmd, work_settings& into);
};

} // namespace agora
