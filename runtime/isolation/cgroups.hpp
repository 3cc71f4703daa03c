// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/process/isolation_spec.hpp"
#include "runtime/process/use_reading.hpp"

#include "agora/v1/statistics.pb.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace agora {

/// 0 means none.
struct cgroup_limits {
  double cpus_request = 0;
  double cpus_limit = 0;
  uint64_t memory_request = 0;
  uint64_t memory_limit = 0;
  uint64_t processes = 0;
  /// It gets only the cpus and the memory that its siblings leave.
  bool is_idle = false;
};

/// The cgroups of containers, on a host with cgroup v2, v1 or both. Each
/// container has one, named by its key, in each hierarchy that it needs.
class cgroups {
public:
  /// None are usable.
  cgroups() = default;

  /// Creates `root` in the hierarchies of `mounts`, which is the text of
  /// /proc/self/mounts. Those where that fails are left out.
  cgroups(const std::string& mounts, const std::string& root);

  /// "v1", "v2" or "hybrid"; empty if none are usable.
  std::string version() const;

  /// For "cpu", "memory" and "pids".
  bool has(const std::string& controller) const {
    return roots_.contains(controller);
  }

  /// Without limits, these are for accounting and kills only.
  /// @param outranks_idle It joins the cpu hierarchy even so, since an idle
  ///                      cgroup yields to its siblings only.
  std::vector<cgroup_spec> plan(const std::string& key,
                                const std::optional<cgroup_limits>& limits,
                                bool outranks_idle = false) const;

  /// Where a container expects the cgroup `path`, below /sys/fs/cgroup.
  std::vector<std::string> names_of(const std::string& path) const;

  void update(const std::string& key, const cgroup_limits& limits) const;

  /// Replaces the ports that the container cannot bind. False with errno.
  bool deny_ports(const std::string& key,
                  const std::vector<port_span>& denied) const;

  /// Why `deny_ports` does not work here; empty if it does.
  std::string missing_for_port_filters() const;

  /// Chooses how devices are denied: by eBPF, or else by the v1 controller.
  /// False if neither works; then the next two do nothing.
  bool enable_device_filters();

  /// Adds the denial to the plan of a new container.
  void plan_devices(const std::string& key,
                    const std::vector<device_rule>& denied,
                    isolation_spec& spec) const;

  /// Changes it for a container that runs. False with errno.
  bool update_devices(const std::string& key,
                      const std::vector<device_rule>& allowed,
                      const std::vector<device_rule>& denied) const;

  /// Sets the fields that the host can tell.
  void read_usage(const std::string& key, v1::ResourceStatistics& out) const;

  cgroup_memory read_memory(const std::string& key) const;

  /// Its memory without inactive page cache, in bytes.
  std::optional<uint64_t> working_set(const std::string& key) const;

  /// Gives an idle container the default weight.
  void end_idling(const std::string& key) const;

  /// The ids of its threads, with those of nested containers.
  std::vector<std::string> threads_of(const std::string& key) const;

  /// See destroy_cgroup.
  bool destroy(const std::string& key) const;

  /// Removes the empty cgroups of containers that no agent has recovered.
  void remove_abandoned() const;

  /// By controller: the agent's own cgroups of v1 in cpuset and cpuacct, if its
  /// containers stay in those.
  std::map<std::string, std::string> inherited() const;

private:
  enum class device_filter : uint8_t { none, program, controller };

  /// Tries `attach` on the path of an empty v2 cgroup. Returns errno, or 0.
  int probe(bool (*attach)(const std::string&)) const;
  void add_unified(const std::string& mount, const std::string& root);
  bool is_unified(const std::string& controller) const;
  std::string read(const std::string& controller, const std::string& key,
                   const char* file) const;
  std::vector<cgroup_setting> cpu_settings(const cgroup_limits& limits) const;
  std::vector<cgroup_setting>
  memory_settings(const cgroup_limits& limits) const;

  /// By controller. "unified" is the v2 hierarchy, with or without controllers.
  std::map<std::string, std::string> roots_;
  /// In the v1 devices hierarchy. It is created only if it is needed.
  std::string devices_root_;
  device_filter device_filter_ = device_filter::none;
};

} // namespace agora
