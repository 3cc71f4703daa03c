// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/firewall/rule_settings.hpp"
#include "runtime/devices/gpu_inventory.hpp"
#include "runtime/isolation/cni_config.hpp"
#include "runtime/resources/ranges.hpp"

#include <chrono>
#include <filesystem>
#include <functional>
#include <string>
#include <vector>

namespace agora {

/// What an agent's operator decides about isolation.
struct isolation_settings {
  /// auto: containers that ask for it; strict: all; none: no cgroups either.
  std::string mode = "auto";
  /// Below the mount of each hierarchy.
  std::string cgroups_root = "agora";
  /// Threads of one container; 0: no limit.
  uint64_t max_processes = 4096;
  /// 0: disks are not scanned.
  std::chrono::milliseconds disk_interval{5'000};

  /// Privileged containers, the host's pid and IPC namespaces, and no seccomp.
  bool allow_privileged = false;
  /// Beyond the default ones.
  std::vector<std::string> allowed_capabilities;
  /// PATH or PATH:ro, each with all below it.
  std::vector<std::string> allowed_host_paths;
  /// Directories that confined tasks do not see, beside the work directory.
  std::vector<std::string> hidden_paths;
  /// Where mount and path disks have volumes. Hidden from all isolated tasks.
  std::vector<std::string> disk_directories;
  /// Has the profiles that containers may name; empty: there are none.
  std::string seccomp_profile_dir;
  /// All that the agent offers or protects.
  ranges ports;
  gpu_inventory gpus;

  uint64_t image_cache_bytes = uint64_t{20} << 30;
  std::chrono::milliseconds pull_timeout{600'000};
  /// HOST[:PORT] that may use HTTP, as loopback always may.
  std::vector<std::string> insecure_registries;
  /// In the format of Docker's config.json.
  std::string registry_auth_file;
  /// Provides an image_ticket_file, for a task of that scope. It must not
  /// block.
  std::function<void(const std::filesystem::path&, const std::string&)>
    write_image_ticket = {};

  /// On the file system of the work directory; empty: WORK_DIR/builds.
  std::string build_cache_dir = {};
  uint64_t build_cache_bytes = uint64_t{20} << 30;
  /// As in gc_settings.
  double disk_headroom = 0;

  cni_settings cni;
  /// Users are looked up on the host, since an image could give any name the
  /// uid 0.
  bool distrusts_image_users = false;
  /// Where the cluster network's tunnel ends: a host name or an IPv4 address.
  std::string network_address = {};
  /// Of the path between machines. 0: that of the interface, up to 1500.
  uint32_t network_mtu = 0;
  /// The users of the host that reach every task, as a balancer must.
  std::vector<std::string> network_users = {"root", "agora-discovery"};
  /// They stay outside the cluster network's encryption.
  std::vector<uint16_t> master_ports = {};
  /// What the operator sets; rule_settings_of adds the rest.
  firewall::rule_settings rules = {};
  /// As in agent_options.
  bool lends = false;
};

firewall::rule_settings rule_settings_of(const isolation_settings& settings,
                                         const std::filesystem::path& work_dir);

/// @returns errc::invalid_config, naming the setting.
status check_isolation_settings(const isolation_settings& settings);

} // namespace agora
