// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/container/container_config.hpp"
#include "runtime/process/image_defaults.hpp"
#include "runtime/process/isolation_spec.hpp"

#include <map>

namespace agora {

class disk_meter;
class network_host;
class volume_copy;

/// Where an image's container sees its sandbox, as in Mesos.
inline constexpr std::string_view image_sandbox = "/mnt/mesos/sandbox";

struct provisioned_container {
  /// The image is not in the cache, and nothing else is set.
  bool needs_pull = false;
  image_defaults image = {};
  /// As launch_spec takes it; empty: the one that the container names.
  std::string user = {};
  /// HOME and the like, of that user.
  std::vector<std::pair<std::string, std::string>> environment = {};
  /// The command's program, if its confinement would hide it and need not.
  std::string program = {};
  /// The directory of its libraries, if it is from a portable archive.
  std::string libraries = {};
  /// The filter of the profile that it names.
  std::vector<uint64_t> seccomp_profile = {};
  /// If set, it must not start, and nothing else is set; see v1::TaskCause.
  std::vector<std::string> unkept_paths = {};
};

/// What the containerizer does to its machine, as a seam. From any thread.
class container_host {
public:
  virtual ~container_host() = default;

  virtual const session::IsolationSupport& support() const = 0;

  /// Null if disks are not scanned. It lives as long as this object.
  virtual disk_meter* meter() const = 0;

  /// The cluster network; null without a machine. It lives as long as this
  /// object.
  virtual network_host* cluster_network() const {
    return nullptr;
  }

  /// Whether the container gets limits and namespaces here.
  virtual bool isolates(const container_config& config) const = 0;

  /// Whether it needs `provision`, `isolate` and `clean_up`.
  virtual bool has_files(const container_config& config) const = 0;

  /// Refuses what this agent cannot do, or does not allow.
  virtual status check(const container_config& config) const = 0;

  /// The cgroups, namespaces and privileges of a container that has passed
  /// `check`.
  virtual isolation_spec
  plan(const container_start& what,
       const provisioned_container& provisioned) const = 0;

  /// The process that pulls the container's image, without key and run
  /// directory.
  virtual launch_spec puller(const container_start& what) const = 0;

  virtual void resize(const container_id& container,
                      const container_config& config)
    = 0;

  /// What tells a container its GPUs; empty only if the agent assigns none.
  virtual std::map<std::string, std::string>
  device_variables(const container_config& config) const = 0;

  /// Lets a container that runs use the ports and GPUs that it has now.
  virtual status update_filters(const container_id& container,
                                const container_config& config)
    = 0;

  /// Keeps strangers from its assigned ports, a moment later.
  virtual void guard_ports(const container_id&, const container_config&) {
  }

  /// Whether `guard_ports` closes any port of such a container.
  virtual bool guards_ports(const container_config&) const {
    return false;
  }

  /// Calls `done`, on any thread, once the ports of all earlier `guard_ports`
  /// are closed.
  virtual void
  after_port_guards(const std::function<void(const status&)>& done) {
    done({});
  }

  virtual void unguard_ports(const container_id&) {
  }

  /// See posix_launcher_options.
  virtual bool destroy_cgroups(const std::string& key) = 0;

  /// What the runner of a backup waits for; null if its form needs no copy.
  /// @param headroom The share of each disk that the copy leaves free.
  virtual std::shared_ptr<volume_copy> plan_copy(const container_start&,
                                                 double /*headroom*/) const {
    return nullptr;
  }

  /// Ends a pause that a volume_copy has left behind.
  virtual void thaw(const container_id&) {
  }

  /// Gives a borrower the ordinary CPU priority.
  virtual void end_idling(const container_id&) {
  }

  // -- these block ------------------------------------------------------------

  virtual result<provisioned_container> provision(const container_start& what)
    = 0;

  /// @returns the networks that it has joined.
  virtual result<network_list> isolate(const container_start& what) = 0;

  /// Fills in a check that has `from_image`. It gets no command if the
  /// container's image has none.
  virtual void complete_check(const container_id&, v1::HealthCheck&) const {
  }

  /// As in v1::TaskUsage; nothing if it has no watched volume.
  virtual std::optional<bool> is_unwritten(const container_start&) {
    return std::nullopt;
  }

  /// Before `clean_up`: no successor gets its files; see v1::DockerRules.name.
  virtual void discard_files(const container_id&) {
  }

  /// Makes `clean_up` retain what it writes to the VOLUMEs of its image, also
  /// after a reboot. For a container that an older agent may have started.
  virtual status note_image_data(const container_start&) {
    return {};
  }

  /// Deletes the files that no successor has come for. May take long.
  virtual status expire_kept_files() {
    return {};
  }

  /// Leaves its group. The last one to do so takes the network down.
  virtual status clean_up(const container_id& container) = 0;

  /// After `clean_up`. May take long.
  virtual status remove_files(const container_id& container) = 0;

  /// Those that have files.
  virtual std::vector<container_id> list() = 0;

  /// As `isolate` has returned them.
  virtual network_list networks_of(const container_id& container) = 0;

  /// What the pull of a container that resolves its tag has found; empty if
  /// that is not known.
  virtual std::string resolved_digest(const container_id&) {
    return {};
  }

  virtual void read_usage(const container_id& container,
                          v1::ResourceStatistics& out)
    = 0;

  virtual cgroup_memory read_memory(const container_id&) {
    return {};
  }

  /// Its memory without inactive page cache, in bytes; nothing if unknown.
  virtual std::optional<uint64_t> working_set(const container_id&) {
    return std::nullopt;
  }

  /// By the host's user ids, the descriptors that wait on its Unix sockets.
  virtual std::map<uint32_t, uint64_t>
  queued_descriptors(const container_id& container) = 0;
};

} // namespace agora
