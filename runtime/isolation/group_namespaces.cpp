// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/isolation/group_namespaces.hpp"

#include "runtime/process/cgroup_files.hpp"
#include "runtime/process/network_namespace.hpp"
#include "runtime/process/unique_fd.hpp"
#include "runtime/process/user_namespace.hpp"

#include <linux/capability.h>
#include <linux/magic.h>
#include <net/if.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include <fcntl.h>
#include <functional>
#include <sched.h>

namespace agora {

namespace {

/// Runs `work` on a thread with new namespaces. Returns an errno.
int in_new_namespaces(int flags, const std::function<bool()>& work) {
  return run_changing_namespaces([&] {
    return ::unshare(flags) == 0 && work();
  });
}

bool keep_namespace(const std::filesystem::path& file) {
  auto own = "/proc/thread-self/ns/" + file.filename().string();
  return unique_fd{::open(file.c_str(), O_RDONLY | O_CREAT | O_CLOEXEC, 0400)}
         && ::mount(own.c_str(), file.c_str(), nullptr, MS_BIND, nullptr) == 0;
}

status namespace_outcome(const char* kind, int error) {
  return error == 0
           ? status{}
           : fail(errc::io_failed,
                  std::string{"cannot create the "} + kind
                    + " namespace: " + std::generic_category().message(error));
}

} // namespace

std::string missing_for_namespaces() {
  auto error = in_new_namespaces(
    CLONE_NEWNS | CLONE_NEWIPC | CLONE_NEWUTS | CLONE_NEWPID, [] {
      mount_attr attributes{};
      attributes.propagation = MS_SLAVE;
      return ::mount_setattr(AT_FDCWD, "/", AT_RECURSIVE, &attributes,
                             sizeof(attributes))
               == 0
             && ::mount("tmpfs", "/proc", "tmpfs", 0, nullptr) == 0;
    });
  if (error == 0 && ::prctl(PR_CAPBSET_READ, CAP_SYS_PTRACE) != 1)
    return "it lacks CAP_SYS_PTRACE";
  if (error == ENOSYS)
    return "it needs Linux 5.12";
  return error == 0
           ? ""
           : "the host refuses them: " + std::generic_category().message(error);
}

std::string missing_for_user_namespaces(const std::filesystem::path& on_disk,
                                        uint32_t root_id) {
  auto users = make_user_namespace(root_id);
  if (!users)
    return "the host refuses user namespaces: "
           + std::generic_category().message(errno);
  auto error = in_new_namespaces(CLONE_NEWNS, [&] {
    return ::mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) == 0
           && ::mount("tmpfs", "/proc", "tmpfs", 0, nullptr) == 0
           && ::mkdir("/proc/a", 0700) == 0 && ::mkdir("/proc/b", 0700) == 0
           && mount_mapped(on_disk.c_str(), "/proc/a", users.get())
           && ::mount("overlay", "/proc", "overlay", MS_RDONLY,
                      "lowerdir=/proc/a:/proc/b")
                == 0;
  });
  return error == 0 ? ""
                    : "it needs Linux 5.19, and a work directory whose file "
                      "system has idmapped mounts";
}

status make_network_namespace(const std::filesystem::path& group) {
  return namespace_outcome(
    "network", in_new_namespaces(CLONE_NEWNET, [&] {
      // As in Docker, any user may bind low ports and ping. An agent with a
      // read-only /proc/sys does without.
      write_small_file("/proc/sys/net/ipv4/ip_unprivileged_port_start", "0");
      write_small_file("/proc/sys/net/ipv4/ping_group_range", "0 2147483647");
      const unique_fd any{::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
      ifreq loopback{{"lo"}, {}};
      loopback.ifr_flags = IFF_UP;
      return ::ioctl(any.get(), SIOCSIFFLAGS, &loopback) == 0
             && keep_namespace(group / "net");
    }));
}

status make_ipc_namespace(const std::filesystem::path& group,
                          uint64_t shm_bytes) {
  auto shm = group / "shm";
  ::mkdir(shm.c_str(), 0700);
  return namespace_outcome("IPC", in_new_namespaces(CLONE_NEWIPC, [&] {
                             return ::mount("tmpfs", shm.c_str(), "tmpfs",
                                            MS_NOSUID | MS_NODEV,
                                            shm_options(shm_bytes).c_str())
                                      == 0
                                    && keep_namespace(group / "ipc");
                           }));
}

std::string shm_options(uint64_t bytes) {
  return bytes == 0 ? "mode=1777" : "mode=1777,size=" + std::to_string(bytes);
}

bool is_namespace_file(const std::filesystem::path& file) {
  struct statfs mounted {};
  return ::statfs(file.c_str(), &mounted) == 0 && mounted.f_type == NSFS_MAGIC;
}

} // namespace agora
