// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/setup/machine_lock.hpp"

#include "tools/agorad/work_directory.hpp"

#include <fcntl.h>
#include <unistd.h>

namespace agora::setup {

namespace {

unique_fd open_lock(const machine_paths& paths, int flags) {
  return unique_fd{::open((paths.data() / "machine.lock").c_str(),
                          flags | O_RDWR | O_CLOEXEC, 0600)};
}

} // namespace

result<unique_fd> lock_machine(const machine_paths& paths) {
  if (auto made = make_work_directory(paths.data()); !made)
    return made.error();
  auto file = open_lock(paths, O_CREAT);
  if (!file)
    return fail(errc::io_failed, "cannot write in " + paths.data().string());
  if (::lockf(file.get(), F_TLOCK, 0) != 0)
    return fail(errc::store_locked, "another `agorad init` or `join` runs on "
                                    "this machine; wait for it, or stop it");
  return file;
}

std::optional<pid_t> lock_holder(const machine_paths& paths) {
  struct flock wanted {};
  wanted.l_type = F_WRLCK;
  auto file = open_lock(paths, 0);
  if (!file || ::fcntl(file.get(), F_GETLK, &wanted) != 0
      || wanted.l_type == F_UNLCK)
    return std::nullopt;
  return wanted.l_pid;
}

} // namespace agora::setup
