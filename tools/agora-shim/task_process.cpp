// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-shim/task_process.hpp"

#include "runtime/process/cgroup_files.hpp"

#include <linux/sched.h>
#include <sys/syscall.h>

#include <algorithm>
#include <fcntl.h>
#include <sched.h>

namespace agora::shim {

namespace {

struct child_work {
  const std::function<void()>& body;
  start_failure& failure;
  /// The files through which the child moves itself into cgroups.
  std::vector<std::string> cgroup_files = {};
};

alignas(16) std::array<char, size_t{256} << 10> child_stack;

int child_main(void* argument) {
  const auto& work = *static_cast<child_work*>(argument);
  for (const auto& file : work.cgroup_files)
    if (!write_small_file(file, "0")) {
      work.failure.set(start_step::join_container,
                       std::string_view{file}.substr(0, file.rfind('/')));
      _exit(1);
    }
  work.body();
  _exit(127);
}

/// Being born in a cgroup is far cheaper than moving there. Negative on
/// failure.
long clone_into(const cgroup_spec& group, [[maybe_unused]] bool shares_memory,
                child_work& work) {
  const unique_fd directory{open(group.path.c_str(), O_PATH | O_CLOEXEC)};
  clone_args how{};
  how.flags = CLONE_VFORK | CLONE_INTO_CGROUP;
  how.exit_signal = SIGCHLD;
  how.cgroup = static_cast<uint64_t>(directory.get());
#ifdef __x86_64__
  // The C library has no clone3, and syscall() cannot return on a new stack.
  if (shares_memory) {
    how.flags |= CLONE_VM;
    how.stack = reinterpret_cast<uintptr_t>(child_stack.data());
    how.stack_size = child_stack.size();
    long answer = SYS_clone3; // NOLINT(misc-const-correctness): an output.
    asm volatile("syscall; test %%rax, %%rax; jnz 1f;"
                 "mov %%rdx, %%rdi; call *%%rbx; 1:"
                 : "+a"(answer)
                 : "D"(&how), "S"(sizeof(how)), "d"(&work), "b"(&child_main)
                 : "rcx", "r11", "cc", "memory");
    return answer;
  }
#endif
  auto pid = syscall(SYS_clone3, &how, sizeof(how));
  return pid == 0 ? child_main(&work) : pid;
}

} // namespace

pid_t run_in_child(const std::vector<cgroup_spec>& cgroups, bool shares_memory,
                   start_failure& failure, const std::function<void()>& body) {
  child_work work{body, failure};
  // A thread that moves itself through `tasks` avoids a global lock.
  for (const auto& group : cgroups)
    if (!group.unified)
      work.cgroup_files.push_back(group.path + "/tasks");
  if (auto unified = std::ranges::find_if(cgroups, &cgroup_spec::unified);
      unified != cgroups.end()) {
    if (auto pid = clone_into(*unified, shares_memory, work); pid > 0)
      return static_cast<pid_t>(pid);
    work.cgroup_files.push_back(unified->path + "/cgroup.procs");
  }
  constexpr int flags = CLONE_VFORK | SIGCHLD;
  if (shares_memory)
    return clone(child_main, child_stack.data() + child_stack.size(),
                 flags | CLONE_VM, &work);
  auto pid = syscall(SYS_clone, flags, nullptr, nullptr, nullptr, nullptr);
  return pid == 0 ? child_main(&work) : static_cast<pid_t>(pid);
}

} // namespace agora::shim
