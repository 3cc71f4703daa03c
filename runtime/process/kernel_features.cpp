// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/process/kernel_features.hpp"

#include "runtime/process/unique_fd.hpp"

#include <linux/openat2.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#include <cerrno>
#include <fcntl.h>
#include <string>
#include <system_error>
#include <unistd.h>

namespace agora {

status check_kernel_features() {
  std::string missing;
  auto expect = [&](bool works, const char* name) {
    if (!works) {
      auto why = std::generic_category().message(errno);
      missing += (missing.empty() ? "" : ", ") + (name + (" (" + why + ")"));
    }
  };
  // No process has a descriptor with this number.
  expect(::syscall(SYS_close_range, ~0U, ~0U, 0) == 0, "close_range");
  open_how how{};
  how.flags = O_PATH | O_CLOEXEC;
  const unique_fd root{
    static_cast<int>(::syscall(SYS_openat2, AT_FDCWD, "/", &how, sizeof(how)))};
  expect(static_cast<bool>(root), "openat2");
  const unique_fd self{
    static_cast<int>(::syscall(SYS_pidfd_open, ::getpid(), 0))};
  expect(static_cast<bool>(self), "pidfd_open");
  if (self)
    expect(::syscall(SYS_pidfd_send_signal, self.get(), 0, nullptr, 0) == 0,
           "pidfd_send_signal");
  const unique_fd memory{::memfd_create("agora-check", MFD_CLOEXEC)};
  expect(static_cast<bool>(memory), "memfd_create");
  expect(::access("/proc/thread-self/children", R_OK) == 0,
         "/proc/PID/task/TID/children");
  if (missing.empty())
    return {};
  return fail(errc::launch_failed,
              "this machine cannot run tasks without " + missing
                + "; an agent needs Linux 5.9 or later with "
                  "CONFIG_PROC_CHILDREN, and no seccomp filter on these calls");
}

} // namespace agora
