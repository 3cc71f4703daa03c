// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include "agora/v1/containers.pb.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace agora {

/// Bit N is the kernel's capability N.
using capability_set = uint64_t;

/// Docker's, without the next two.
extern const capability_set default_capabilities;

/// MKNOD and NET_RAW. No cgroup guards disks, and the network is the host's or
/// shared with neighbours. In a user namespace they permit nothing, but
/// programs that are marked with them, such as ping, need them to start.
extern const capability_set mapped_capabilities;

/// Takes "NET_ADMIN", "cap_net_admin" or "ALL".
/// @returns errc::invalid_argument.
result<capability_set> parse_capability(std::string_view name);

/// "NET_ADMIN, SYS_TIME".
std::string capability_names(capability_set set);

struct volume_option {
  enum class kind : uint8_t { host, sandbox, group, tmpfs, secret, csi, local };

  kind source = kind::host;
  /// Absolute for the host, else relative; the mount options of a tmpfs; a
  /// serialized v1::Secret; the name of a local Docker volume. For a CSI
  /// volume, the agent sets it to the place where that is published.
  std::string from;
  /// Absolute, or relative to the sandbox.
  std::string to;
  bool read_only = false;
  /// A missing source on the host is an error, and is not created.
  bool must_exist = false;
};

enum class network_mode : uint8_t { host, bridge, none, named };

/// What a ContainerInfo asks for, whether as a Mesos or a Docker container.
struct container_options {
  std::string image;
  /// A serialized v1::Secret with the login for its registry, or empty.
  std::string pull_secret;
  bool always_pulls = false;
  /// What the image's tag is pinned to; empty for nothing.
  std::string image_digest;
  /// The tag is looked up, and its digest reported. See v1::ImagePin.
  bool resolves_tag = false;
  /// The command's value is an argument of the entrypoint, not its replacement.
  bool is_docker = false;
  std::optional<std::string> entrypoint;
  std::string user;
  /// Supplementary ones, by name or number.
  std::vector<std::string> groups;
  std::string working_directory;
  std::vector<std::pair<std::string, std::string>> environment;
  v1::RLimitInfo rlimits;
  std::optional<v1::TTYInfo> terminal;
  /// 0: that of the image.
  int stop_signal = 0;

  network_mode network = network_mode::host;
  /// The named ones, each with its own port mappings.
  std::vector<v1::NetworkInfo> networks;
  /// The mappings of all its networks.
  std::vector<v1::NetworkInfo::PortMapping> ports;
  std::string hostname;
  /// Lines for /etc/hosts.
  std::string hosts;
  std::vector<std::string> name_servers;
  std::vector<std::string> search_domains;
  std::vector<std::string> resolver_options;

  std::vector<volume_option> volumes;
  bool read_only_root = false;
  /// 0: the default.
  uint64_t shm_bytes = 0;
  uint64_t processes = 0;
  uint64_t log_file_bytes = 0;
  uint64_t log_files = 0;

  bool privileged = false;
  bool unconfined = false;
  /// A file of the agent's, whose filter is added to the default one.
  std::string seccomp_profile;
  /// Names and values, for its own network and IPC namespaces.
  std::vector<std::pair<std::string, std::string>> sysctls;
  /// One of them could harm neighbours, so it takes the right to be privileged.
  bool has_unsafe_sysctl = false;
  /// With the host; in a task group, IPC is shared with the group.
  bool shares_pids = false;
  std::optional<bool> shares_ipc;
  std::optional<capability_set> bounding;
  std::optional<capability_set> effective;
  capability_set added = 0;
  capability_set dropped = 0;
  /// The CSI driver that it is, which makes it privileged.
  std::string csi_driver;

  v1::ImageVolumes image_volumes;
  std::optional<v1::DockerRules> docker_rules;
  /// Without those rules, these two always hold.
  bool wants_init = false;
  bool no_new_privileges = false;
};

/// @returns errc::invalid_argument, naming the field or Docker parameter that
///          is wrong or not supported.
result<container_options> read_container(const v1::ContainerInfo& info);

inline bool has_image(const v1::ContainerInfo& info) {
  return info.has_docker() || info.mesos().has_image();
}

inline bool has_volume(const container_options& options,
                       volume_option::kind source) {
  return std::ranges::count(options.volumes, source, &volume_option::source)
         > 0;
}

/// Whether it is a CSI driver, or has a CSI volume or a local Docker volume.
inline bool has_external_mounts(const container_options& options) {
  return !options.csi_driver.empty()
         || has_volume(options, volume_option::kind::csi)
         || has_volume(options, volume_option::kind::local);
}

/// A plain file name, so it cannot lead out of the agent's directory.
bool is_seccomp_profile_name(std::string_view name);

/// As the CSI specification has it, so it is also a plain file name.
bool is_csi_driver_name(std::string_view name);

/// Whether the container cannot run as a plain process.
bool needs_isolation(const v1::ContainerInfo& info);

/// Takes a reference as Docker does, or oci:PATH[:TAG], oci-archive:PATH or
/// docker-archive:PATH.
/// @returns errc::invalid_argument.
status check_image_reference(const std::string& reference);

/// Whether a valid reference is neither local nor has a digest.
bool has_registry_tag(const std::string& reference);

/// Whether it is "sha256:" and 64 digits.
bool is_image_digest(std::string_view text);

/// @returns errc::invalid_argument.
status check_volume(const volume_option& volume);

/// A secret is either a name or a value.
/// @returns errc::invalid_argument.
status check_secret(const v1::Secret& secret);

} // namespace agora
