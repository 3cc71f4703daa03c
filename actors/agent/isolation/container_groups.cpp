// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/isolation/container_groups.hpp"

#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "runtime/base/directories.hpp"
#include "runtime/isolation/group_namespaces.hpp"
#include "runtime/process/cgroup_files.hpp"

#include <sys/mount.h>

#include <fstream>

namespace agora {

namespace fs = std::filesystem;

status container_groups::join(const std::string& key,
                              const container_config& config) {
  const std::lock_guard guard{members_};
  auto group = group_directory(work_dir_, config.group);
  std::error_code code;
  fs::create_directory_symlink(fs::path{"../../groups"} / group.filename(),
                               container_directory(work_dir_, key) / "group",
                               code);
  if (!code || code == std::errc::file_exists)
    code = make_directories(group / "members" / key, 0700);
  // Its containers may have different users. Nothing else can reach it.
  if (!code)
    code = make_directories(group / "files", 0777);
  return code ? fail(errc::io_failed,
                     "cannot make " + group.string() + ": " + code.message())
              : status{};
}

result<std::string>
container_groups::set_up(const std::string& key,
                         const container_config& config) const {
  auto group = group_directory(work_dir_, config.group);
  const auto& options = config.options;
  std::error_code ignored;
  if (fs::exists(group / "address", ignored))
    return address_of(key);
  // An earlier attempt may have come half-way.
  auto err = disconnect_bridge(bridge_, group);
  for (const auto* name : {"net", "ipc", "shm"})
    ::umount2((group / name).c_str(), MNT_DETACH);
  if (!err && config.in_task_group)
    err = make_ipc_namespace(group, options.shm_bytes);
  if (!err && options.network != network_mode::host)
    err = make_network_namespace(group);
  if (err)
    return err;
  auto address = options.network == network_mode::bridge
                   ? connect_bridge(bridge_, group, key, options.ports)
                   : std::string{};
  if (address && !(std::ofstream{group / "address"} << *address << std::flush))
    return fail(errc::io_failed, "cannot write in " + group.string());
  return address;
}

status container_groups::leave(const std::string& key) {
  auto own = container_directory(work_dir_, key);
  // It goes with the files of its last member.
  auto dissolved = own / "dissolved";
  std::error_code code;
  {
    const std::lock_guard guard{members_};
    auto name = fs::read_symlink(own / "group", code).filename();
    auto group = work_dir_ / "groups" / name;
    if (!code) {
      fs::remove(group / "members" / key, code);
      if (fs::is_empty(group / "members", code))
        fs::rename(group, dissolved, code);
      fs::remove(own / "group", code);
    }
  }
  return disconnect_bridge(bridge_, dissolved);
}

std::string container_groups::address_of(const std::string& key) const {
  return read_small_file(container_directory(work_dir_, key) / "group/address");
}

} // namespace agora
