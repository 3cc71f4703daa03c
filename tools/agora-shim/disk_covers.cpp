// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-shim/disk_covers.hpp"

#include "runtime/process/unique_fd.hpp"

#include <linux/openat2.h>
#include <sys/mount.h>
#include <sys/syscall.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

namespace agora::shim {

namespace {

bool lookup_may_block(const char* path) {
  open_how how{};
  how.flags = O_PATH | O_CLOEXEC;
  how.resolve = RESOLVE_CACHED;
  // Any rename or mount on the machine can make one attempt fail.
  constexpr int attempts = 20;
  for (int attempt = 0; attempt < attempts; ++attempt)
    if (unique_fd{static_cast<int>(
          syscall(SYS_openat2, AT_FDCWD, path, &how, sizeof(how)))}
        || errno == ENOENT)
      return false;
  return true;
}

} // namespace

bool cover_directory(const char* path) {
  return mount("tmpfs", path, "tmpfs", MS_NOSUID | MS_NODEV, "mode=755") == 0;
}

void cover_disks(const isolation_spec& spec) {
  constexpr int timeout_ms = 1000;
  std::vector<const char*> slow;
  for (const auto& wanted : spec.mounts) {
    auto may_wait = wanted.what == mount_spec::kind::cover_disk;
    if (!may_wait && wanted.what != mount_spec::kind::cover_cached)
      continue;
    if (!lookup_may_block(wanted.target.c_str()))
      cover_directory(wanted.target.c_str());
    else if (may_wait)
      slow.push_back(wanted.target.c_str());
  }
  std::array<int, 2> ends{};
  if (slow.empty() || pipe2(ends.data(), O_CLOEXEC) != 0)
    return;
  std::vector<pid_t> children;
  for (const auto* path : slow) {
    if (auto child = fork(); child > 0) {
      children.push_back(child);
    } else if (child == 0) {
      // It may hang in sight of the task, so it keeps no file but the pipe.
      dup2(ends[1], 0);
      close_range(1, ~0U, 0);
      _exit(cover_directory(path) ? 0 : 1);
    }
  }
  close(ends[1]);
  pollfd all_ended{ends[0], POLLIN, 0};
  poll(&all_ended, 1, timeout_ms);
  close(ends[0]);
  // This process is the container's init, and reaps them later.
  for (auto child : children)
    kill(child, SIGKILL);
}

} // namespace agora::shim
