// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-shim/container_init.hpp"

#include "runtime/process/cgroup_files.hpp"
#include "runtime/process/user_namespace.hpp"
#include "tools/agora-shim/container_hooks.hpp"
#include "tools/agora-shim/container_mounts.hpp"
#include "tools/agora-shim/tenant_separation.hpp"

#include <sys/capability.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <algorithm>
#include <fcntl.h>
#include <grp.h>
#include <sched.h>

namespace agora::shim {

namespace {

/// Init's part. It waits for the shim's hooks, which come first.
bool run_container_hooks(launch_plan& plan, int to_shim,
                         start_failure& failure) {
  return plan.isolation.devices.hooks.empty()
         || (write(to_shim, "", 1) == 1
             && read(to_shim, &plan.init_pid, sizeof(pid_t)) > 0
             && run_hooks(plan, hook_spec::stage::create_container, failure));
}

/// The shim's part. It waits for init's mounts.
bool run_runtime_hooks(const launch_plan& plan, int to_init,
                       start_failure& failure) {
  char mark = 0;
  return plan.isolation.devices.hooks.empty()
         || (write_hook_bundle(plan.isolation, failure)
             && read(to_init, &mark, 1) == 1
             && run_hooks(plan, hook_spec::stage::create_runtime, failure)
             && write(to_init, &plan.init_pid, sizeof(pid_t)) > 0);
}

bool set_up_namespaces(launch_plan& plan, int users, pid_t shim, int to_shim,
                       start_failure& failure) {
  const auto& spec = plan.isolation;
  for (const auto& path : spec.shared_namespaces) {
    const unique_fd shared{open(path.c_str(), O_RDONLY | O_CLOEXEC)};
    if (!shared || setns(shared.get(), 0) != 0)
      return failure.set(start_step::create_namespaces, path);
  }
  if (!spec.hostname.empty()
      && sethostname(spec.hostname.data(), spec.hostname.size()) != 0)
    return failure.set(start_step::create_namespaces, spec.hostname);
  for (const auto& setting : spec.sysctls) {
    auto path = "/proc/sys/" + setting.name;
    std::ranges::replace(path, '.', '/');
    if (!write_small_file(path, setting.value))
      return failure.set(start_step::create_namespaces, setting.name);
  }
  if (!set_up_mounts(plan, users, failure)
      || !run_container_hooks(plan, to_shim, failure)
      || !seal_root(spec, failure))
    return false;
  // It is entered last and owns none of the other namespaces, so its root
  // cannot change the mounts or the network.
  if (spec.root_id != 0
      && (setns(users, CLONE_NEWUSER) != 0 || setgroups(0, nullptr) != 0
          || setresgid(0, 0, 0) != 0 || setresuid(0, 0, 0) != 0))
    return failure.set(start_step::create_namespaces, "user");
  // No mount needs this one, which saves the process that would make it early.
  // If the host refuses it, the container does without.
  if (has_own_user_limits(spec))
    unshare_users(shim);
  // The container sees this process, and must gain nothing by tracing it. The
  // death signal comes last, since a change of credentials clears it.
  return (cap_set_proc(cap_init()) == 0 && prctl(PR_SET_DUMPABLE, 0) == 0
          && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0
          && prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && chdir("/") == 0)
         || failure.set(start_step::create_namespaces);
}

[[noreturn]] void reap_orphans() {
  sigset_t awaited;
  sigemptyset(&awaited);
  sigaddset(&awaited, SIGCHLD);
  sigaddset(&awaited, release_signal);
  for (auto is_released = false;;) {
    auto reaped = waitpid(-1, nullptr, WNOHANG);
    if (reaped < 0 && is_released)
      _exit(0);
    if (reaped <= 0 && sigwaitinfo(&awaited, nullptr) == release_signal)
      is_released = true;
  }
}

} // namespace

pid_t start_init(launch_plan& plan, start_failure& failure) {
  std::array<int, 2> ready{};
  int init = -1;
  long pid = -1;
  auto root_id = plan.isolation.root_id;
  auto users = root_id == 0 ? unique_fd{} : make_user_namespace(root_id);
  auto shim = getpid();
  if ((root_id == 0 || users)
      && socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ready.data()) == 0)
    pid = syscall(SYS_clone, plan.isolation.namespaces | CLONE_PIDFD | SIGCHLD,
                  nullptr, &init, nullptr, nullptr);
  if (pid < 0) {
    failure.set(start_step::create_namespaces);
    return 0;
  }
  char mark = 0;
  if (pid == 0) {
    close(ready[0]);
    // The write fails if the shim has died before it could take init along.
    if (!set_up_namespaces(plan, users.get(), shim, ready[1], failure)
        || write(ready[1], &mark, 1) != 1)
      _exit(1);
    close_range(0, ~0U, 0);
    reap_orphans();
  }
  close(ready[1]);
  plan.init_pid = static_cast<pid_t>(pid);
  auto is_ready = run_runtime_hooks(plan, ready[0], failure)
                  && read(ready[0], &mark, 1) == 1;
  close(ready[0]);
  plan.init.reset(init);
  if (is_ready && has_own_user_limits(plan.isolation))
    map_ids(static_cast<pid_t>(pid), 0, UINT32_MAX);
  if (is_ready)
    return static_cast<pid_t>(pid);
  waitpid(static_cast<pid_t>(pid), nullptr, 0);
  errno = ESRCH;
  if (failure.step == start_step::none)
    failure.set(start_step::create_namespaces);
  return 0;
}

} // namespace agora::shim
