// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-shim/stop_tracer.hpp"

#include "runtime/process/cgroup_files.hpp"

#include <sys/ptrace.h>
#include <sys/wait.h>

#include <charconv>

namespace agora::shim {

namespace {

bool has_default_action(pid_t task, int signal) {
  auto status = read_small_file("/proc/" + std::to_string(task) + "/status");
  for (const std::string_view key : {"\nSigIgn:\t", "\nSigCgt:\t"}) {
    auto mask = ~uint64_t{0};
    if (auto at = status.find(key); at != std::string::npos)
      std::from_chars(&status[at + key.size()], &status[status.size()], mask,
                      16);
    if (((mask >> (signal - 1)) & 1) != 0)
      return false;
  }
  return true;
}

} // namespace

void trace_signals(pid_t task) {
  ptrace(PTRACE_SEIZE, task, nullptr, nullptr);
}

int take_fatal_signal(pid_t task, int stop_signal) {
  siginfo_t trap{};
  waitid(P_PID, static_cast<id_t>(task), &trap, WSTOPPED | WNOHANG);
  // A traced process 1 would also survive its faults, and repeat them.
  for (auto fatal : {stop_signal, SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV})
    if (trap.si_status == fatal && has_default_action(task, fatal))
      return fatal;
  // A larger status is an event of ptrace, and no signal to deliver.
  ptrace(PTRACE_CONT, task, nullptr,
         long{trap.si_status < NSIG ? trap.si_status : 0});
  return 0;
}

} // namespace agora::shim
