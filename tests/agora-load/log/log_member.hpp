// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/messaging/address.hpp"
#include "runtime/node/node_program.hpp"
#include "runtime/node/setting_values.hpp"
#include "storage/log/log_settings.hpp"

#include <cstdint>
#include <filesystem>
#include <vector>

namespace agora {

class command;

} // namespace agora

namespace agora::load {

/// What a member of a measured log is told when it starts.
struct log_member_settings {
  node_settings node;
  uint32_t id = 1;
  node_address listen{"127.0.0.1", 7050};
  std::vector<numbered_address> peers;
  bool bootstrap = false;
  std::filesystem::path data;
  uint64_t retained_entries = log_settings{}.retained_entries;
  byte_size retained_bytes{log_settings{}.retained_bytes};
  /// 0: it does not.
  uint32_t end_with_parent = 0;
};

/// Declares the settings of `agora-load log-member`.
void add_log_member_options(command& cmd, log_member_settings& settings);

/// Runs a member of a replicated log: a master node's replica, store and
/// sessions, below a machine of registers instead of a master. Returns the exit
/// code.
int run_log_member(log_member_settings settings);

} // namespace agora::load
