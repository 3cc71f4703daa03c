// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/master_settings.hpp"
#include "runtime/node/setting_values.hpp"
#include "runtime/zookeeper/zookeeper_url.hpp"
#include "storage/log/log_settings.hpp"
#include "tools/agorad/cluster_node.hpp"
#include "tools/agorad/master/history_flags.hpp"
#include "tools/agorad/master/kept_images.hpp"
#include "tools/agorad/master/backup_flags.hpp"

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <vector>

namespace agora {

class command;

/// Connections of a master that was not told how many.
inline constexpr uint32_t most_connections = 100'000;

/// How long masters wait for a silent leader. It is a type of its own so that
/// `agorad init`, which only parses the settings, refuses one out of range.
struct election_time {
  std::chrono::milliseconds length{1'000};
};

/// What a master node is told on its command line.
struct master_node_settings {
  cluster_node_settings common{{"127.0.0.1", 7050}};
  /// Which of the cluster's masters this is.
  uint32_t id = 1;
  /// All masters that the cluster shall have, this one among them or not.
  std::vector<numbered_address> peers;
  /// Founds the cluster, once.
  bool bootstrap = false;
  /// The data are those of an older copy.
  bool restored = false;
  election_time election_timeout;
  /// Where the log is; empty: in the work directory.
  std::filesystem::path data;
  /// Empty: only a secure master keeps secrets.
  std::filesystem::path secrets_key_file;
  history::history_flags history;
  /// Agents, frameworks and tools that are connected at once.
  uint32_t max_sessions = 100'000;
  /// Over which these come; if it is not said, as many as there are
  /// descriptors for, up to most_connections.
  std::optional<uint32_t> max_connections;
  byte_size block_cache{size_t{64} << 20};
  byte_size write_buffer{size_t{16} << 20};
  uint64_t retained_entries = log_settings{}.retained_entries;
  byte_size state_value_limit{framework_state_settings{}.value_bytes};
  byte_size state_limit{framework_state_settings{}.total_bytes};
  byte_size keyed_state_limit{framework_state_settings{}.keyed_total_bytes};
  backup::schedule_settings backups;
  kept_images_flags images;
  /// REGION/ZONE, or empty.
  std::string domain;
  std::optional<zookeeper_url> zookeeper;
  master_settings master;
};

/// Declares the settings of `agorad master`.
void add_master_options(command& cmd, master_node_settings& settings);

/// Runs a master node until it is told to end. Returns the exit code.
int run_master_node(master_node_settings settings);

} // namespace agora
