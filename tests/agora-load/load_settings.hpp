// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/messaging/address.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace agora::load {

/// What a run is made of, whatever it measures.
struct load_settings {
  uint32_t agents = 1'000;
  uint32_t frameworks = 10;
  uint64_t tasks = 100'000;
  /// An own cluster if they are not given.
  std::optional<std::vector<node_address>> masters;
  /// Masters of the own cluster.
  uint32_t own_masters = 1;
  /// The cluster that is started has TLS and authorization.
  bool secure = false;
  /// The agents join the cluster network.
  bool network = false;
  bool without_history = false;
  /// Of the own masters, which validate it; empty for their default.
  std::string election_timeout;
  /// Processes that emulate agents, and connections of each to the master.
  uint32_t processes = 4;
  uint32_t connections = 4;
  /// Each emulated agent has its own connection instead.
  bool connection_per_agent = false;
  /// See core_split.
  bool pin = false;
  /// Agents are `agorad agent`, and tasks are processes that run `command`.
  bool real = false;
  std::string command = "true";
  /// Tasks of one framework that run at once; 0: as many as fit.
  uint32_t in_flight = 0;
  /// A run that comes no nearer to its end for so long fails.
  std::chrono::seconds patience{60};
  /// How long `hold` and `restart` leave the master idle.
  std::chrono::seconds idle{0};
  /// Emulated agents offer ports, and their host is 127.0.0.1.
  bool on_loopback = false;
  /// How many values the agents' attribute `rack` has; 0 for no attribute.
  uint32_t racks = 0;
};

inline constexpr uint32_t agents_limit = 200'000;
inline constexpr uint32_t real_agents_limit = 50;
inline constexpr uint32_t frameworks_limit = 10'000;
inline constexpr uint64_t tasks_limit = 10'000'000;
inline constexpr uint32_t own_masters_limit = 15;
inline constexpr uint32_t processes_limit = 64;
inline constexpr uint32_t connections_limit = 64;

/// Fails with errc::invalid_config, naming the setting.
status check_settings(const load_settings& settings);

} // namespace agora::load
