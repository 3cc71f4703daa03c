// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/network/address_plan.hpp"

#include <filesystem>
#include <string>

// The veth pair between a task's network namespace and the machine. These calls
// block.

namespace agora::network {

struct task_link {
  /// The file on which the task's network namespace is mounted.
  std::filesystem::path space;
  /// The name of the task's end.
  std::string interface;
  ipv4 address = 0;
  /// The agent's subnet.
  subnet own;
  /// What else the task reaches through this link.
  subnet routed;
  uint32_t mtu = 0;
};

/// Makes the pair, with its addresses and routes. `remove_task_link` is due
/// even if it fails.
/// @returns the name of the machine's end; errc::launch_failed.
result<std::string> add_task_link(const task_link& link);

/// Removes both ends, if they exist.
status remove_task_link(const std::filesystem::path& space,
                        const std::string& interface);

} // namespace agora::network
