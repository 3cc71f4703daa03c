// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/sandbox/disk_access.hpp"

#include "actors/agent/sandbox/mount_table.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/process/cgroup_files.hpp"
#include "runtime/process/network_namespace.hpp"
#include "runtime/process/unique_fd.hpp"

#include <sys/mount.h>
#include <sys/stat.h>

#include <fcntl.h>
#include <sched.h>

namespace agora {

namespace {

namespace fs = std::filesystem;

/// The sticky bit tells it from a directory that is closed for good.
constexpr mode_t restricted_role_mode = S_ISVTX | 0700;
constexpr mode_t open_role_mode = 0755;

std::string proc_file(const process_identity& task, const char* name) {
  return "/proc/" + std::to_string(task.pid) + "/" + name;
}

void cover_for_task(const process_identity& task, const fs::path& directory) {
  const unique_fd space{
    ::open(proc_file(task, "ns/mnt").c_str(), O_RDONLY | O_CLOEXEC)};
  // Its pid may be another process's by now.
  if (!is_alive(task, task.boot_id))
    return;
  auto error = run_changing_namespaces([&] {
    return ::unshare(CLONE_FS) == 0 && ::setns(space.get(), CLONE_NEWNS) == 0
           && ::mount("tmpfs", directory.c_str(), "tmpfs", MS_NOSUID | MS_NODEV,
                      "mode=755")
                == 0;
  });
  if (error != 0 && error != ENOENT)
    logfmt::warn("disk not hidden from a task path={} pid={} reason={}",
                 directory.string(), task.pid,
                 std::generic_category().message(error));
}

} // namespace

void disk_cover::apply(const fs::path& link,
                       const std::vector<process_identity>& tasks) {
  std::error_code missing;
  auto directory = fs::canonical(link, missing).parent_path();
  if (missing || tasks.empty())
    return done_.clear();
  const mount_table host{read_small_file("/proc/self/mountinfo")};
  auto disk = host.find(directory);
  auto volumes = fs::canonical(link.parent_path(), missing);
  auto known = std::exchange(done_, {});
  if (auto name = disk.id + " " + disk.device;
      std::exchange(mount_, name) != name)
    known.clear();
  for (const auto& task : tasks) {
    if (known.contains(*done_.insert(to_string(task)).first))
      continue;
    const mount_table seen{read_small_file(proc_file(task, "mountinfo"))};
    // Only a task with mounts of its own has the root disk's volumes covered.
    if (seen.find(volumes).device != host.find(volumes).device
        && seen.find(directory).device == disk.device) {
      try {
        cover_for_task(task, directory);
      } catch (const std::system_error&) {
        done_.erase(to_string(task)); // No thread now; the next call retries.
      }
    }
  }
}

status restrict_role_directories(const fs::path& link,
                                 std::map<fs::path, bool> used,
                                 bool may_close) {
  // A new one must not be open even for a moment.
  for (const auto& entry : used)
    if (may_close)
      ::mkdir(entry.first.c_str(), restricted_role_mode);
  std::error_code code;
  for (fs::directory_iterator at{link, code};
       !code && at != fs::directory_iterator{}; at.increment(code)) {
    const auto& path = at->path();
    if (!may_close && !used[path])
      continue;
    auto mode = used[path] ? open_role_mode : restricted_role_mode;
    if (struct stat info{};
        ::lstat(path.c_str(), &info) == 0 && S_ISDIR(info.st_mode)
        && (info.st_mode & ALLPERMS) != mode && !is_closed_for_good(path)
        && ::chmod(path.c_str(), mode) != 0)
      return fail(errc::io_failed, "cannot change the mode of " + path.string()
                                     + ": "
                                     + std::generic_category().message(errno));
  }
  return {};
}

bool is_closed_for_good(const fs::path& role_directory) {
  struct stat info {};
  return ::stat(role_directory.c_str(), &info) == 0 && info.st_uid == 0
         && (info.st_mode & (S_IXOTH | S_ISVTX)) == 0;
}

} // namespace agora
