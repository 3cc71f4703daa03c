// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agorad/setup/machine_plan.hpp"
#include "tools/agorad/supervisor.hpp"

#include <chrono>

namespace agora::setup {

/// Starts and stops a machine's nodes: as systemd's units, or as children that
/// end with this process.
class node_runner {
public:
  explicit node_runner(bool uses_systemd) : uses_systemd_(uses_systemd) {
    // nop
  }

  /// Starts the node unless it runs, and under systemd at each boot too.
  /// @param flags Only for a child.
  status start(const node_plan& node,
               const std::vector<std::string>& flags = {});

  /// As start, but a node that runs is restarted.
  status restart(const node_plan& node);

  /// Stops the node, also for later boots.
  status stop(const node_plan& node);

  /// @returns errc::launch_failed with the node's last words, if it has ended.
  status check_running(const node_plan& node);

  /// The children, for a supervisor. A master outlasts the others' failures.
  std::vector<supervised_part> children() const;

private:
  bool uses_systemd_;
  std::map<std::string, supervised_part> children_;
};

bool has_systemd();

/// Whether systemd runs, and knows Agora's units.
bool has_units();

/// The path of one of Agora's programs.
std::filesystem::path own_program(const std::string& name);

/// Runs a program to its end, with none of this process's AGORA_* variables.
/// @param arguments The first is a path, or a name in the system's directories.
/// @returns its output, or errc::launch_failed with what it said.
result<std::string> run_program(std::vector<std::string> arguments,
                                std::vector<std::string> environment = {});

/// Prints a line of progress.
void say(const std::string& line);

} // namespace agora::setup
