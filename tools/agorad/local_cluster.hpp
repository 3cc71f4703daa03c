// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/messaging/address.hpp"
#include "runtime/node/setting_values.hpp"
#include "tools/agorad/supervisor.hpp"

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace agora {

class command;

/// What `agorad local` is told on its command line.
struct local_settings {
  uint32_t agents = 3;
  uint32_t masters = 1;
  std::filesystem::path work_dir;
  listen_address listen{{"127.0.0.1", 7050}};
  bool insecure_listen = false;
  std::vector<std::string> allowed_users;
  bool is_root = false;
  bool secure = false;
  bool has_balancer = false;
  /// Unset: 127.0.0.1:8000, or any port if that one is taken.
  std::optional<listen_address> balancer_listen;
  std::filesystem::path http_cert;
  std::filesystem::path http_key;
  /// Unset: 127.0.0.1:8080, or any port if that one is taken.
  std::optional<listen_address> services_listen;
  /// Of the first master's HTTP API.
  std::optional<listen_address> http_listen;
  /// Of each agent; what is not named is detected, as if each of them had the
  /// machine to itself.
  std::string resources;
  /// NAME=VALUE: settings of each such node, which override what it gets.
  std::vector<std::string> agent_settings;
  std::vector<std::string> master_settings;
  std::vector<std::string> services_settings;
  std::vector<std::string> discovery_settings;
  std::string log_level = "info";
  /// 0: it does not.
  uint32_t end_with_parent = 0;
};

/// More than this on one machine measure the machine, not the cluster.
inline constexpr uint32_t local_agents_limit = 50;

/// As many as a cluster may have.
inline constexpr uint32_t local_masters_limit = 15;

/// Declares the settings of `agorad local`.
void add_local_options(command& cmd, local_settings& settings);

/// The processes of such a cluster, one a node: the masters, then the agents.
/// `work_dir` is absolute and `masters` are the addresses with their real
/// ports.
std::vector<supervised_part>
local_parts(const local_settings& settings,
            const std::filesystem::path& work_dir,
            const std::vector<node_address>& masters);

/// Whether `directory` is the work directory of such a cluster.
bool is_local_cluster(const std::filesystem::path& directory);

/// Gets the completed settings, the work directory and the masters.
using local_start_hook
  = std::function<void(const local_settings&, const std::filesystem::path&,
                       const std::vector<node_address>&)>;

/// Runs a whole cluster on this machine until it is told to end; then nothing
/// of it is left, its tasks included. Returns the exit code.
/// @param clean_up Gets the work directory of each agent, when its tasks are
/// dead.
/// @param on_start Called just before the nodes start.
int run_local_cluster(
  local_settings settings,
  const std::function<void(const std::filesystem::path&)>& clean_up,
  const local_start_hook& on_start);

} // namespace agora
