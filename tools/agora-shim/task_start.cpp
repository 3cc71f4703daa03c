// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-shim/task_start.hpp"

#include "tools/agora-shim/container_cgroups.hpp"
#include "tools/agora-shim/container_mounts.hpp"
#include "tools/agora-shim/tenant_separation.hpp"
#include "tools/agora-shim/container_hooks.hpp"
#include "tools/agora-shim/process_defaults.hpp"
#include "tools/agora-shim/program_search.hpp"
#include "tools/agora-shim/task_process.hpp"

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/capability.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <fcntl.h>
#include <grp.h>
#include <sched.h>
#include <unistd.h>

namespace agora::shim {
namespace {

bool set_limits(const spec_view& spec) {
  for (uint32_t i = 0; i < spec.header->limits; ++i) {
    auto& wanted = spec.limits[i];
    rlimit limit{wanted.soft, wanted.hard};
    auto resource = static_cast<__rlimit_resource>(wanted.resource);
    if (setrlimit(resource, &limit) != 0)
      return false;
  }
  return true;
}

/// Those of the user, and those that its devices need.
bool set_groups(const launch_plan& plan) {
  // A child that shares the shim's memory must not allocate.
  if (plan.isolation.devices.groups.empty() && plan.isolation.root_id == 0)
    return setgroups(plan.user.header->groups, plan.user.groups) == 0;
  auto groups = plan.isolation.devices.groups;
  for (uint32_t i = 0; i < plan.user.header->groups; ++i)
    groups.push_back(plan.user.groups[i] - plan.isolation.root_id);
  return setgroups(groups.size(), groups.data()) == 0;
}

bool switch_user(const launch_plan& plan) {
  auto& header = *plan.user.header;
  if (header.switch_user == 0)
    return true;
  auto switched = set_groups(plan)
                  && setresgid(header.gid, header.gid, header.gid) == 0
                  && setresuid(header.uid, header.uid, header.uid) == 0;
  // Root only gives up its agent's groups, which a user namespace may forbid.
  return switched || header.uid == 0;
}

/// The same within a user namespace; `plan` has the host's ids. It fails for
/// ids outside of the namespace, so the host's root never passes.
bool switch_mapped_user(const launch_plan& plan) {
  auto root_id = plan.isolation.root_id;
  return set_groups(plan) && setgid(plan.user.header->gid - root_id) == 0
         && setuid(plan.user.header->uid - root_id) == 0;
}

/// Unblocks all signals, and undoes what posix_spawn did to the shim: it sets
/// the two signals that the C library keeps for threads to be ignored, which
/// outlasts execution, and which sigaction() refuses to change.
void reset_signals() {
  constexpr int first_internal = 32;
  const uint64_t default_action[4] = {}; // as the kernel lays it out
  for (auto signal : {first_internal, first_internal + 1})
    syscall(SYS_rt_sigaction, signal, default_action, nullptr,
            sizeof(uint64_t));
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
}

/// Tells the task's user, too, where they will look for output. The agent
/// learns it by the record.
void explain(const launch_plan& plan) {
  record_text line;
  line.add("agora-shim: cannot execute ")
    .add(std::string_view{plan.spec.program}.substr(0, 256))
    .add(": ");
  switch (errno) {
    case ENOENT:
      line.add("No such file or directory");
      break;
    case EACCES:
      line.add("Permission denied");
      break;
    case E2BIG:
      line.add("Argument list too long");
      break;
    default:
      line.add("error ").add(static_cast<uint64_t>(errno));
  }
  line.add("\n");
  auto text = line.view();
  [[maybe_unused]] auto written = write(2, text.data(), text.size());
}

/// Must come before the change of user, which takes the right to do it.
bool limit_capabilities(const isolation_spec& spec) {
  for (cap_value_t one = 0; one < cap_max_bits(); ++one)
    if (((spec.bounding_capabilities >> one) & 1) == 0
        && cap_drop_bound(one) != 0)
      return false;
  return prctl(PR_SET_KEEPCAPS, 1) == 0;
}

bool set_capabilities(const isolation_spec& spec) {
  // Other users keep capabilities across an execution only as ambient ones.
  auto is_root = geteuid() == 0;
  auto wanted = is_root ? spec.root_capabilities : spec.user_capabilities;
  std::vector<cap_value_t> kept;
  for (cap_value_t one = 0; one < cap_max_bits(); ++one)
    if (((wanted >> one) & 1) != 0 && cap_get_bound(one) > 0)
      kept.push_back(one);
  auto* state = cap_init();
  for (auto set : {CAP_PERMITTED, CAP_EFFECTIVE, CAP_INHERITABLE})
    if (!kept.empty() && (set != CAP_INHERITABLE || !is_root))
      cap_set_flag(state, set, static_cast<int>(kept.size()), kept.data(),
                   CAP_SET);
  return cap_set_proc(state) == 0
         && (is_root || std::ranges::all_of(kept, [](cap_value_t one) {
               return cap_set_ambient(one, CAP_SET) == 0;
             }));
}

bool load_seccomp_filter(std::vector<uint64_t> instructions) {
  static_assert(sizeof(sock_filter) == sizeof(uint64_t));
  const sock_fprog filter{static_cast<unsigned short>(instructions.size()),
                          reinterpret_cast<sock_filter*>(instructions.data())};
  return instructions.empty()
         || prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0;
}

bool enter_container(const launch_plan& plan) {
  constexpr int others
    = CLONE_NEWNS | CLONE_NEWIPC | CLONE_NEWUTS | CLONE_NEWNET;
  // An image or a tenant sees its own cgroups as the root ones.
  return !plan.init
         || (setns(plan.init.get(), others) == 0
             && ((plan.isolation.overlay.empty() && !plan.isolation.is_tenants)
                 || unshare(CLONE_NEWCGROUP) == 0));
}

bool take_rights(const launch_plan& plan, start_failure& failure) {
  const auto& spec = plan.isolation;
  auto sets_capabilities = spec.drops_privileges && spec.namespaces != 0;
  if ((plan.is_nested() && !set_limits(plan.parent)) || !set_limits(plan.spec))
    return failure.set(start_step::set_limit);
  // Entering it resets the bounding set, and ends the right to raise limits.
  if (spec.root_id != 0 ? setns(plan.init.get(), CLONE_NEWUSER) != 0
                        : !take_own_user_limits(plan))
    return failure.set(start_step::join_container);
  // Only now, since Landlock bars the way into init's namespaces.
  if (!scope_abstract_sockets(spec))
    return failure.set(start_step::drop_privileges, "Landlock");
  // Without no_new_privs, loading a filter takes CAP_SYS_ADMIN.
  if (spec.docker.allows_set_id && !load_seccomp_filter(spec.seccomp))
    return failure.set(start_step::drop_privileges);
  if (sets_capabilities && !limit_capabilities(spec))
    return failure.set(start_step::drop_privileges);
  if (spec.root_id != 0 ? !switch_mapped_user(plan) : !switch_user(plan))
    return failure.set(start_step::switch_user);
  return ((!sets_capabilities || set_capabilities(spec))
          && (spec.docker.allows_set_id
              || ((!spec.drops_privileges
                   || prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0)
                  && load_seccomp_filter(spec.seccomp))))
         || failure.set(start_step::drop_privileges);
}

/// Leaves no descriptor of the host but the standard streams, so that no path
/// through /proc/self/fd leads out of the container.
bool take_streams(const launch_plan& plan, const task_streams& streams) {
  const auto& ends = streams.task_ends;
  if (close_range(0, report_fd, 0) != 0
      || (ends[0] ? dup2(ends[0].get(), 0) : open("/dev/null", O_RDWR)) != 0)
    return false;
  if (ends[1] && (dup2(ends[1].get(), 1) < 0 || dup2(ends[2].get(), 2) < 0))
    return false;
  return close_range(report_fd, ~0U, 0) == 0
         && (!plan.isolation.terminal || ioctl(0, TIOCSCTTY, 0) == 0);
}

/// All that happens between the fork and the execution. Returns only with
/// `failure` set.
bool become_task(const launch_plan& plan, const task_streams& streams, int shim,
                 start_failure& failure) {
  if (setsid() < 0)
    return failure.set(start_step::create_process);
  set_process_defaults(is_borrower(plan.isolation));
  if (!enter_container(plan))
    return failure.set(start_step::join_container);
  if (plan.isolation.docker.is_process_one && !mount_own_proc(plan.isolation))
    return failure.set(start_step::mount, "/proc");
  if (!take_rights(plan, failure))
    return false;
  // Only now: a change of user clears it. Had the shim died before, its
  // death would go unnoticed.
  pollfd shim_ended{shim, POLLIN, 0};
  if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || poll(&shim_ended, 1, 0) != 0)
    return failure.set(start_step::create_process);
  if (!take_streams(plan, streams))
    return failure.set(start_step::open_null);
  const auto& directory = plan.isolation.working_directory;
  // Another user may be barred from the directory of the container that it
  // joins.
  if (chdir(directory.empty() ? plan.spec.sandbox : directory.c_str()) != 0
      && (plan.isolation.takes_parents_user || !plan.is_nested()
          || chdir("/") != 0))
    return failure.set(directory.empty() ? start_step::enter_sandbox
                                         : start_step::enter_directory,
                       directory);
  // O_NONBLOCK: opening a pipe that the task's user put there must not hang.
  constexpr auto flags
    = O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_NOCTTY | O_NONBLOCK;
  if (!streams.task_ends[1] && open("stdout", flags, 0644) != 1)
    return failure.set(start_step::open_stdout);
  if (!streams.task_ends[2] && open("stderr", flags, 0644) != 2)
    return failure.set(start_step::open_stderr);
  if (!run_hooks(plan, hook_spec::stage::start_container, failure))
    return false;
  reset_signals();
  // It comes last, since it may deny the calls that the shim makes.
  if (const auto& profile = plan.isolation.seccomp_profile;
      !profile.empty()
      && (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0
          || !load_seccomp_filter(profile)))
    return failure.set(start_step::drop_privileges, "seccomp profile");
  execute_program(plan.spec.program, plan.arguments.data(),
                  plan.environment.data());
  failure.set(start_step::execute);
  explain(plan);
  return false;
}

/// This puts only later children into the namespace.
bool choose_pid_namespace(const launch_plan& plan, int shim) {
  if (plan.isolation.docker.is_process_one)
    return setns(shim, CLONE_NEWPID) == 0 && unshare(CLONE_NEWPID) == 0;
  return setns((plan.process_one ? plan.process_one : plan.init).get(),
               CLONE_NEWPID)
         == 0;
}

/// Sharing saves copying the page tables. But through a child that has become
/// another user, that user could reach the memory of a shim that is root.
bool may_share_memory(const launch_plan& plan) {
  const auto& user = *plan.user.header;
  return plan.is_plain && plan.isolation.devices.groups.empty()
         && (user.switch_user == 0 || user.uid == 0);
}

} // namespace

pid_t start_task(const launch_plan& plan, const task_streams& streams,
                 start_failure& failure) {
  static const unique_fd shim{
    static_cast<int>(syscall(SYS_pidfd_open, getpid(), 0))};
  if (plan.init && !choose_pid_namespace(plan, shim.get())) {
    failure.set(start_step::join_container);
    return 0;
  }
  // Until it executes, the child has the host's descriptors, and a running
  // container can see it.
  prctl(PR_SET_DUMPABLE, plan.init ? 0 : 1);
  auto shares_memory = may_share_memory(plan);
  auto pid = run_in_child(plan.isolation.cgroups, shares_memory, failure, [&] {
    become_task(plan, streams, shim.get(), failure);
  });
  if (pid < 0)
    failure.set(start_step::create_process);
  prctl(PR_SET_DUMPABLE, 1);
  // The remaining hooks belong in the host's pid namespace.
  if (!plan.isolation.devices.hooks.empty()
      && setns(shim.get(), CLONE_NEWPID) != 0)
    failure.set(start_step::run_hook);
  return failure.step == start_step::none ? pid : 0;
}

} // namespace agora::shim
