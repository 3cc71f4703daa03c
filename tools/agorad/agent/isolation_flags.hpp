// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/agent_options.hpp"
#include "actors/agent/isolation/isolation_settings.hpp"
#include "runtime/node/setting_values.hpp"

#include <memory>

namespace agora {

class command;
class container_host;

/// The settings of an agent for containers and their output.
struct isolation_flags {
  isolation_settings settings;
  /// Empty: strict on a secure agent, and else auto.
  std::string mode;
  std::string network_users;
  /// Empty: `advertised` after `agorad init` or `join`, and else `open`.
  std::string task_ports;
  /// False for `stop-tasks`, and for the `check` before `init` installs nft.
  bool starts_tasks = true;
  /// Empty: those of the nodes; see protected_ports().
  std::string protected_ports;
  std::vector<std::string> gpu_devices;
  std::string cdi_dirs = "/etc/cdi:/var/run/cdi";
  byte_size image_cache{settings.image_cache_bytes};
  byte_size build_cache{isolation_settings{}.build_cache_bytes};
  byte_size log_file{output_settings{}.file_bytes};
  uint32_t log_files = output_settings{}.files;
  std::chrono::milliseconds lend_after = agent_options{}.lend_after;
};

void add_isolation_options(command& cmd, isolation_flags& flags);

/// Probes the machine, logs what it lacks, and completes `options`.
/// @returns errc::invalid_config; errc::not_found for GPUs that are not there.
result<std::shared_ptr<container_host>>
make_container_host(const isolation_flags& flags, agent_options& options);

/// Removes the cgroups, networks and files that the containers of a stopped
/// agent have left. Their processes must be dead.
/// @param given The agent's settings, as NAME=VALUE.
void remove_containers(const std::filesystem::path& work_dir,
                       const std::vector<std::string>& given);

/// Prepares --cgroups-root for the agent in this process, which may move to
/// another cgroup. Fails: errc::invalid_config.
status prepare_cgroups(const isolation_flags& flags,
                       const agent_options& options);

} // namespace agora
