// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/node/setting_values.hpp"
#include "storage/log/log_settings.hpp"

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <string>

// What agora-load measures of the replicated log by itself: members are real
// processes, and the client is one. Each run prints its figures as one line of
// JSON, and returns the exit code.

namespace agora {

class command;

} // namespace agora

namespace agora::load {

/// What a run of a log is made of, whatever it measures.
struct log_load_settings {
  uint32_t members = 3;
  /// Over all connections.
  uint32_t outstanding = 256;
  /// 0: as many as may be under way, at most log_connections_by_default.
  uint32_t connections = 0;
  /// Bytes of a value.
  uint32_t size = 256;
  /// Registers that are written.
  uint32_t keys = 10'000;
  std::chrono::seconds seconds{10};
  /// Where members keep their data, below a directory of the run's own; empty:
  /// that for temporary files.
  std::filesystem::path directory;
  /// What members keep of the log.
  uint64_t retained_entries = log_settings{}.retained_entries;
  byte_size retained_bytes{log_settings{}.retained_bytes};
  /// A run that comes no nearer to its end for so long fails.
  std::chrono::seconds patience{60};
};

inline constexpr uint32_t log_connections_by_default = 4;
inline constexpr uint32_t log_members_limit = 15;
inline constexpr uint32_t log_outstanding_limit = 16'384;
inline constexpr uint32_t log_size_limit = 1U << 20;
inline constexpr uint32_t log_keys_limit = 100'000'000;
inline constexpr uint32_t log_state_mib_limit = 16'384;
inline constexpr uint64_t log_entries_limit = 100'000'000;

/// Declares the settings of `agora-load log`.
void add_log_options(command& cmd, log_load_settings& settings);

/// Fails with errc::invalid_config, naming the setting.
status check_settings(const log_load_settings& settings);
status check_range(uint64_t value, uint64_t least, uint64_t most,
                   const std::string& name);

/// Stores registers as fast as the log takes them.
int run_log(const log_load_settings& settings);

struct log_snapshot_settings {
  log_load_settings log;
  uint32_t state_mib = 256;
  /// Between two writes.
  std::chrono::milliseconds interval{10};
};

/// Declares the settings of `agora-load log-snapshot`.
void add_log_snapshot_options(command& cmd, log_snapshot_settings& settings);

/// Writes now and then while a member that has lost its disk is sent a large
/// state, and looks for the longest stall.
int run_log_snapshot(log_snapshot_settings settings);

struct log_catch_up_settings {
  log_load_settings log;
  uint64_t entries = 1'000'000;
};

/// Declares the settings of `agora-load log-catch-up`.
void add_log_catch_up_options(command& cmd, log_catch_up_settings& settings);

/// Stores registers while a member catches up that was away for many entries,
/// and looks for how much that slows them.
int run_log_catch_up(log_catch_up_settings settings);

} // namespace agora::load
