// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-shim/process_defaults.hpp"

#include "runtime/process/shim/shim_protocol.hpp"

#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>

#include <cstdint>
#include <fcntl.h>
#include <sched.h>
#include <string_view>
#include <unistd.h>

namespace agora::shim {
namespace {

struct default_limit {
  __rlimit_resource resource;
  rlim_t soft;
  /// Whether a lower hard limit is raised. Not where the kernel derives it from
  /// the machine's memory.
  bool raises_hard = true;
};

constexpr rlim_t mib = rlim_t{1} << 20;

constexpr default_limit default_limits[] = {
  {RLIMIT_AS, RLIM_INFINITY},
  {RLIMIT_CORE, 0},
  {RLIMIT_CPU, RLIM_INFINITY},
  {RLIMIT_DATA, RLIM_INFINITY},
  {RLIMIT_FSIZE, RLIM_INFINITY},
  {RLIMIT_MEMLOCK, RLIM_INFINITY, false},
  {RLIMIT_MSGQUEUE, 819'200},
  {RLIMIT_NICE, 0},
  {RLIMIT_NOFILE, default_open_files},
  {RLIMIT_NPROC, RLIM_INFINITY, false},
  {RLIMIT_RTPRIO, 0},
  {RLIMIT_RTTIME, RLIM_INFINITY},
  {RLIMIT_SIGPENDING, RLIM_INFINITY, false},
  {RLIMIT_STACK, 8 * mib},
};

void set_default_limit(const default_limit& wanted) {
  rlimit now{};
  if (syscall(SYS_prlimit64, 0, wanted.resource, nullptr, &now) != 0
      || now.rlim_cur == wanted.soft)
    return;
  const rlimit raised{wanted.soft, wanted.soft};
  if (wanted.soft > now.rlim_max && wanted.raises_hard
      && setrlimit(wanted.resource, &raised) == 0)
    return;
  now.rlim_cur = wanted.soft < now.rlim_max ? wanted.soft : now.rlim_max;
  setrlimit(wanted.resource, &now);
}

void set_default_scheduling() {
  const sched_param normal{};
  syscall(SYS_sched_setscheduler, 0, SCHED_OTHER, &normal);
  syscall(SYS_setpriority, PRIO_PROCESS, 0, 0);
  // IOPRIO_WHO_PROCESS, and no class: the priority follows the nice value.
  syscall(SYS_ioprio_set, 1, 0, 0);
  prctl(PR_SET_TIMERSLACK, 50'000UL);
  // Those of init rather than all: they leave out isolated processors.
  uint64_t processors[128];
  auto bytes
    = syscall(SYS_sched_getaffinity, 1, sizeof(processors), processors);
  if (bytes > 0)
    syscall(SYS_sched_setaffinity, 0, bytes, processors);
}

/// An agent that is protected from the OOM killer must not pass that on.
void set_oom_score(std::string_view score) {
  auto fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
  if (fd < 0)
    return;
  [[maybe_unused]] auto written = write(fd, score.data(), score.size());
  close(fd);
}

} // namespace

void set_process_defaults(bool is_borrower) {
  syscall(SYS_umask, 022);
  // Before RLIMIT_NICE, which may be what allows it.
  set_default_scheduling();
  for (const auto& limit : default_limits)
    set_default_limit(limit);
  set_oom_score(is_borrower ? "1000" : "0");
  syscall(SYS_personality, 0);
  // A killed process frees its huge pages only at the end of its exit. A
  // borrower may get no cpu for that, and the kernel would kill an owner next.
  prctl(PR_SET_THP_DISABLE, is_borrower ? 1UL : 0UL, 0UL, 0UL, 0UL);
  prctl(PR_CAP_AMBIENT, static_cast<unsigned long>(PR_CAP_AMBIENT_CLEAR_ALL),
        0UL, 0UL, 0UL);
}

} // namespace agora::shim
