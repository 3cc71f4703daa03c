// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace agora {

// How agora-shim confines a process. The agent decides all of it; the shim only
// carries it out. Shared with the shim, so it uses no exceptions.

struct cgroup_setting {
  std::string file;
  std::string value;
  /// Some kernels lack the file.
  bool optional = false;
};

struct cgroup_spec {
  /// The shim creates it, and removes it when the container ends.
  std::string path;
  /// It is of cgroup v2.
  bool unified = false;
  std::vector<cgroup_setting> settings = {};
  /// It has the memory limit.
  bool limits_memory = false;
};

struct mount_spec {
  enum class kind : uint8_t {
    /// Mounts `source`, which cannot lead out of the host directory `base`.
    bind,
    /// Mounts a new file system of the type `source`.
    file_system,
    /// Mounts a tmpfs with the usual device files.
    devices,
    /// These two do nothing if the target is missing.
    make_read_only,
    hide,
    /// Only creates the target.
    directory,
    /// Mounts an empty tmpfs, if the target exists.
    cover,
    /// An idmapped `bind`: the container sees the owners that are on the disk.
    mapped_bind,
    /// Exempts the target from `read_only_root`.
    keep_writable,
    /// A `cover` that is left out if the target's disk has failed or hangs.
    cover_disk,
    /// A `cover` that is left out unless the kernel finds the target without
    /// I/O.
    cover_cached,
  };

  kind what = kind::bind;
  /// As the container sees it.
  std::string target;
  std::string source = {};
  std::string base = {};
  std::string options = {};
  bool read_only = false;
  bool creates_source = false;
  bool creates_target = true;
  /// It is created with the rights of the container's user.
  bool source_is_users = false;
  bool target_is_users = false;
  /// The source is created writable for all users.
  bool source_is_shared = false;
};

struct output_spec {
  enum class mode : uint8_t {
    /// The process writes to the files itself.
    direct,
    /// The shim copies from pipes to files, and rotates them.
    drop_oldest,
    /// The same, but the process blocks until a reader removes the oldest.
    wait_for_reader,
    /// The shim copies to the FIFO `path`, and kills when its reader leaves.
    session,
    /// The process writes both streams to the sandbox's file `path`.
    one_file,
    /// The process writes to the FIFO `path`/data, or reads from it. Its other
    /// output goes to the FIFO `path`/log.
    to_fifo,
    from_fifo,
  };

  mode how = mode::direct;
  /// For the rotating modes: the files' directory in the sandbox, or empty.
  std::string path = {};
  /// 0: no rotation.
  uint64_t file_bytes = 0;
  uint64_t files = 0;
};

struct port_span {
  uint16_t first = 0;
  uint16_t last = 0;
};

struct sysctl_setting {
  std::string name;
  std::string value;
};

/// An access to a device.
struct device_rule {
  bool is_block = false;
  uint32_t major = 0;
  uint32_t minor = 0;
  bool reads = true;
  bool writes = true;
};

/// A file in an image's /dev. Its owners are ids of the container.
struct device_file {
  static constexpr uint32_t tasks_user = UINT32_MAX;

  std::string path;
  device_rule device = {};
  uint32_t mode = 0666;
  uint32_t uid = tasks_user;
  uint32_t gid = 0;
};

/// A hook of the OCI runtime specification.
struct hook_spec {
  enum class stage : uint8_t {
    create_runtime,
    create_container,
    start_container,
    poststart,
    poststop,
  };

  stage when = stage::create_container;
  std::string path;
  std::vector<std::string> arguments;
  std::vector<std::string> environment;
  uint32_t timeout_seconds = 60;

  bool operator==(const hook_spec&) const = default;
};

struct device_spec {
  /// For the processes of its v2 cgroup.
  std::vector<device_rule> denied;
  /// Supplementary groups.
  std::vector<uint32_t> groups;
  // The rest is only for an image.
  std::vector<device_file> files;
  std::vector<hook_spec> hooks;
  /// The hooks' input, as a JSON object without `status` and `pid`.
  std::string hook_state;

  bool empty() const {
    return denied.empty() && groups.empty() && files.empty() && hooks.empty();
  }
};

/// For a container with v1::DockerRules.
struct docker_spec {
  bool is_on = false;
  /// The task gets a pid namespace without the shim's init.
  bool is_process_one = false;
  /// The overlay's upper directory may exist, and outlasts the container.
  bool keeps_files = false;
  /// no_new_privs is not set, so that sudo works.
  bool allows_set_id = false;
};

struct isolation_spec {
  /// The first one is used to kill.
  std::vector<cgroup_spec> cgroups;

  /// CLONE_NEW* flags. With 0, nothing down to `mounts` counts.
  uint64_t namespaces = 0;
  /// Files of namespaces to enter.
  std::vector<std::string> shared_namespaces;
  std::string hostname;
  /// Holds image/rootfs, and gets the overlay's directories. Empty: the host's
  /// root.
  std::string overlay;
  bool read_only_root = false;
  std::vector<mount_spec> mounts;

  /// Empty: the sandbox.
  std::string working_directory;
  /// Sets no_new_privs and the capabilities below.
  bool drops_privileges = false;
  uint64_t bounding_capabilities = 0;
  uint64_t root_capabilities = 0;
  uint64_t user_capabilities = 0;
  /// The instructions of a seccomp filter.
  std::vector<uint64_t> seccomp;

  /// The shim of the container to join, and the path of its record. All above,
  /// the limits and the variables then come from that container.
  uint64_t parent_shim = 0;
  std::string parent_record;
  bool takes_parents_user = false;

  output_spec output;
  /// The FIFO that the shim creates for standard input; empty: /dev/null.
  std::string input;
  bool terminal = false;
  uint64_t rows = 0;
  uint64_t columns = 0;

  // These eight are encoded only if one is set, so that a shim without them
  // reads all other specifications, and refuses those that it cannot enforce.

  /// Ports that the processes of its v2 cgroup cannot bind.
  std::vector<port_span> denied_ports;
  /// The host's id for root in its user namespace; 0: it has none.
  uint32_t root_id = 0;
  /// It is a tenant's: see tools/agora-shim/tenant_separation.hpp.
  bool is_tenants = false;
  /// A second seccomp filter. A call must pass both.
  std::vector<uint64_t> seccomp_profile;
  std::vector<sysctl_setting> sysctls;
  device_spec devices;
  /// Programs with their arguments, which must succeed before the task starts.
  std::vector<std::vector<std::string>> init_steps;
  docker_spec docker;

  /// The task's own host ports, such as "31000/tcp". They are not encoded but
  /// passed as arguments, since shims of other versions read the encoding.
  std::vector<std::string> held_ports;
  /// Asks the task's first process to exit; 0: all its processes get SIGTERM.
  /// For the same reason, it is passed in the shim's environment.
  int stop_signal = 0;
};

/// The cgroup setting of a container on lent room. The shim knows a borrower by
/// it, so the encoding stays readable for shims of other versions.
inline constexpr const char* idle_setting = "cpu.idle";

inline constexpr const char* stop_signal_variable = "STOP_SIGNAL";

/// Has no zero byte, unless a text in `spec` has one.
std::string encode_isolation(const isolation_spec& spec);

/// False if `text` is not what encode_isolation makes.
bool decode_isolation(std::string_view text, isolation_spec& spec);

} // namespace agora
