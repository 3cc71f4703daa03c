// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/isolation/container_setup.hpp"

#include "actors/agent/isolation/confinement.hpp"
#include "actors/agent/isolation/isolation_planner.hpp"
#include "actors/agent/isolation/name_files.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "actors/agent/sandbox/volume_files.hpp"
#include "actors/container/container_secrets.hpp"
#include "runtime/base/directories.hpp"
#include "runtime/process/cgroup_files.hpp"
#include "runtime/resources/role_name.hpp"

#include <sys/mount.h>
#include <sys/stat.h>

#include <fstream>
#include <unistd.h>

namespace agora {

namespace {

namespace fs = std::filesystem;

/// On the disk, a persistent volume has the owners that the container sees.
/// So it may get a set-user-id program of root, which no user may reach.
status prepare_mapped_volumes(const container_start& what,
                              const fs::path& work_dir) {
  auto root_id = root_id_of(*what.config);
  for (const auto& tag : what.volumes) {
    auto path = volume_directory(work_dir, tag);
    if (struct stat info{}; ::chmod(path.parent_path().c_str(), 0700) != 0
                            || ::lstat(path.c_str(), &info) != 0
                            || (info.st_uid >= root_id
                                && ::lchown(path.c_str(), info.st_uid - root_id,
                                            info.st_gid - root_id)
                                     != 0))
      return fail(errc::io_failed,
                  "cannot change the owner of " + path.string());
  }
  return {};
}

/// No mount hides a disk from tasks that started before the agent claimed it,
/// and tenants may share a user. A role above may have unisolated tasks.
status close_disk_volumes(const container_start& what,
                          const fs::path& work_dir) {
  const auto& confinement = what.config->confinement;
  for (const auto& tag : what.volumes)
    if (auto path = volume_directory(work_dir, tag).parent_path();
        tag.source() != nullptr && confinement.has_tenant()
        && is_within_role(tag.role(), confinement.tenant())
        && ::chmod(path.c_str(), 0700) != 0)
      return fail(errc::io_failed,
                  "cannot change the mode of " + path.string());
  return {};
}

/// Only root can enter the container's directory.
status write_secrets(const container_start& what, const fs::path& work_dir) {
  auto directory
    = container_directory(work_dir, what.container.text()) / "secrets";
  if (make_directories(directory, 0700)
      || ::mount("tmpfs", directory.c_str(), "tmpfs",
                 MS_NOSUID | MS_NODEV | MS_NOEXEC, "mode=700")
           != 0)
    return fail(errc::io_failed,
                "cannot mount a tmpfs at " + directory.string());
  for (const auto& volume : what.config->options.volumes) {
    if (volume.source != volume_option::kind::secret)
      continue;
    auto path = secret_file(work_dir, what, volume);
    if (!(std::ofstream{path} << *secret_contents(what, volume) << std::flush)
        || ::chmod(path.c_str(), 0444) != 0)
      return fail(errc::io_failed, "cannot write " + path.string());
  }
  return {};
}

} // namespace

std::string visible_hostname(const container_config& config) {
  auto name = hostname_of(config);
  if (name.empty())
    name = read_small_file("/proc/sys/kernel/hostname");
  return name.substr(0, name.find('\n'));
}

status prepare_volumes(const container_start& what, const fs::path& work_dir) {
  auto err = has_secret_files(what.config->options)
               ? write_secrets(what, work_dir)
               : status{};
  if (!err && root_id_of(*what.config) != 0)
    err = prepare_mapped_volumes(what, work_dir);
  return err ? err : close_disk_volumes(what, work_dir);
}

status write_name_files(const container_config& config,
                        const fs::path& directory,
                        const std::vector<network_attachment>& networks) {
  auto name = hostname_of(config);
  auto hosts = hosts_file(read_small_file("/etc/hosts"), config.options, name,
                          first_address(networks));
  auto resolver = resolver_file(host_resolver(config.options),
                                with_network_dns(config.options, networks));
  std::map<std::string, std::string> files{
    {"hostname", visible_hostname(config) + "\n"},
    {"hosts", hosts},
    {"resolv.conf", resolver}};
  if (needs_own_etc(config.options)) {
    make_directories(directory / "etc", 0755);
    files["etc/hosts"] = hosts;
    files["etc/resolv.conf"] = resolver;
    files["etc/nsswitch.conf"]
      = switch_file(read_small_file("/etc/nsswitch.conf"));
  }
  for (const auto& [file, text] : files) {
    auto path = directory / file;
    if (!(std::ofstream{path} << text << std::flush)
        || ::chmod(path.c_str(), 0644) != 0)
      return fail(errc::io_failed, "cannot write " + path.string());
  }
  return {};
}

} // namespace agora
