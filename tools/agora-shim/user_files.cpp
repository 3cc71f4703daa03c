// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-shim/user_files.hpp"

#include <linux/openat2.h>
#include <sys/fsuid.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include <fcntl.h>
#include <grp.h>

namespace agora::shim {

user_rights::user_rights(const spec_view& user, bool wanted)
  : is_taken_(wanted && user.header->switch_user != 0
              && (user.header->uid != 0 || user.header->gid != getegid())) {
  if (!is_taken_)
    return;
  setgroups(user.header->groups, user.groups);
  setfsgid(user.header->gid);
  setfsuid(user.header->uid);
}

user_rights::~user_rights() {
  if (!is_taken_)
    return;
  auto error_number = errno;
  setfsuid(geteuid());
  setfsgid(getegid());
  // The change has cleared it, and with it others' access to /proc/PID/fd.
  prctl(PR_SET_DUMPABLE, 1);
  errno = error_number;
}

unique_fd open_within(int root, const std::string& path, int flags,
                      mode_t mode) {
  constexpr int attempts = 100;
  open_how how{};
  how.flags = static_cast<uint64_t>(flags | O_CLOEXEC);
  how.mode = mode;
  how.resolve = RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS;
  // Any rename or mount on the machine can make the kernel give up with EAGAIN.
  for (int attempt = 1;; ++attempt) {
    auto fd = syscall(SYS_openat2, root, path.empty() ? "." : path.c_str(),
                      &how, sizeof(how));
    if (fd >= 0 || errno != EAGAIN || attempt == attempts)
      return unique_fd{static_cast<int>(fd)};
  }
}

// NOLINTNEXTLINE(misc-no-recursion): once for each missing parent.
bool make_within(int root, const std::string& path, mode_t mode) {
  if (open_within(root, path, O_PATH))
    return true;
  if (errno != ENOENT || path.empty())
    return false;
  auto name = path.rfind('/') + 1;
  auto parent = path.substr(0, name == 0 ? 0 : name - 1);
  if (!make_within(root, parent, mode))
    return false;
  auto above = open_within(root, parent, O_PATH);
  return name == path.size() || mkdirat(above.get(), &path[name], mode) == 0
         || errno == EEXIST;
}

} // namespace agora::shim
