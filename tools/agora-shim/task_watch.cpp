// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-shim/task_watch.hpp"

#include "runtime/process/shim_protocol.hpp"
#include "tools/agora-shim/descendants.hpp"

#include <sys/wait.h>

#include <csignal>
#include <ctime>
#include <unistd.h>

namespace agora::shim {
namespace {

/// How often children are looked for again while some are dying. Each death
/// wakes the shim as well; this only bounds what a missed one costs.
constexpr timespec kill_interval{0, 50'000'000};

/// Reaps all children that have ended by now. Returns true once the task is
/// among them, with `end` set; its group is killed then, unless `in_grace`.
bool reap_until_task(pid_t task, bool in_grace, task_end& end) {
  for (;;) {
    siginfo_t info;
    info.si_pid = 0;
    if (waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) != 0
        || info.si_pid == 0)
      return false;
    auto found = info.si_pid == task;
    if (found) {
      end = {info.si_code, info.si_status};
      // While the task is a zombie, its group's number is not given to
      // others. A group is killed as a whole: no fork slips through.
      if (!in_grace)
        kill(-task, SIGKILL);
    }
    waitid(P_PID, static_cast<id_t>(info.si_pid), &info, WEXITED);
    if (found)
      return true;
  }
}

/// Reaps until no child is left or the grace period is over.
void await_descendants(const sigset_t& awaited) {
  for (;;) {
    auto pid = waitpid(-1, nullptr, WNOHANG);
    if (pid < 0 || (pid == 0 && sigwaitinfo(&awaited, nullptr) == kill_signal))
      return;
  }
}

/// Kills and reaps until no child is left.
void end_descendants(const sigset_t& child_ended) {
  for (;;) {
    auto pid = waitpid(-1, nullptr, WNOHANG);
    if (pid < 0)
      return;
    if (pid > 0)
      continue;
    kill_children();
    sigtimedwait(&child_ended, nullptr, &kill_interval);
  }
}

} // namespace

task_end watch_task(pid_t task) {
  sigset_t child_ended;
  sigemptyset(&child_ended);
  sigaddset(&child_ended, SIGCHLD);
  auto awaited = child_ended;
  sigaddset(&awaited, terminate_signal);
  sigaddset(&awaited, kill_signal);
  task_end end;
  auto in_grace = false;
  auto killed = false;
  while (!reap_until_task(task, in_grace, end)) {
    auto signal = sigwaitinfo(&awaited, nullptr);
    if (signal == terminate_signal) {
      in_grace = !killed;
      terminate_descendants(task);
    } else if (signal == kill_signal) {
      in_grace = false;
      killed = true;
      kill(-task, SIGKILL);
      kill_children();
    }
  }
  if (in_grace)
    await_descendants(awaited);
  end_descendants(child_ended);
  return end;
}

} // namespace agora::shim
