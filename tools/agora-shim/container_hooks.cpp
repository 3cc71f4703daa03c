// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-shim/container_hooks.hpp"

#include "tools/agora-shim/task_process.hpp"

#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <algorithm>
#include <csignal>
#include <fcntl.h>
#include <poll.h>

namespace agora::shim {

namespace {

bool fill(const unique_fd& file, std::string_view text) {
  return file
         && pwrite(file.get(), text.data(), text.size(), 0) == std::ssize(text);
}

std::string state_for(const launch_plan& plan, hook_spec::stage when) {
  constexpr std::array by_stage{"creating", "creating", "created", "running",
                                "stopped"};
  return R"({"pid":)" + std::to_string(plan.init_pid) + R"(,"status":")"
         + by_stage[static_cast<size_t>(when)] + "\","
         + plan.isolation.devices.hook_state.substr(1);
}

std::vector<char*> pointers_to(std::vector<std::string>& words) {
  std::vector<char*> pointers(words.size() + 1);
  for (size_t i = 0; i < words.size(); ++i)
    pointers[i] = words[i].data();
  return pointers;
}

/// Returns only with errno.
void become_hook(hook_spec hook, int input, int output) {
  sigset_t none;
  sigemptyset(&none);
  umask(022);
  if (setsid() >= 0 && prctl(PR_SET_PDEATHSIG, SIGKILL) == 0
      && pthread_sigmask(SIG_SETMASK, &none, nullptr) == 0
      && dup2(input, 0) == 0 && dup2(output, 1) == 1 && dup2(output, 2) == 2
      && close_range(3, ~0U, 0) == 0)
    execve(hook.path.c_str(), pointers_to(hook.arguments).data(),
           pointers_to(hook.environment).data());
}

std::string last_output(int file) {
  constexpr off_t bytes_limit = 160;
  std::string text(bytes_limit, ' ');
  auto from = std::max<off_t>(lseek(file, 0, SEEK_END) - bytes_limit, 0);
  if (pread(file, text.data(), text.size(), from) <= 0)
    return {};
  std::ranges::replace_if(
    text,
    [](char byte) {
      return byte < ' ' || byte > '~';
    },
    ' ');
  return ": " + text.substr(0, text.find_last_not_of(' ') + 1);
}

bool run_hook(const launch_plan& plan, const hook_spec& hook,
              start_failure& failure) {
  const unique_fd input{memfd_create("state", MFD_CLOEXEC)};
  const unique_fd output{memfd_create("output", MFD_CLOEXEC)};
  if (!output || !fill(input, state_for(plan, hook.when)))
    return failure.set(start_step::run_hook, hook.path);
  // These hooks read the image, so the container's limits apply to them.
  auto cgroups = hook.when == hook_spec::stage::create_container
                   ? plan.isolation.cgroups
                   : std::vector<cgroup_spec>{};
  auto pid = run_in_child(cgroups, false, failure, [&] {
    become_hook(hook, input.get(), output.get());
    failure.set(start_step::run_hook, hook.path);
  });
  if (pid < 0)
    return failure.set(start_step::run_hook, hook.path);
  const unique_fd process{static_cast<int>(syscall(SYS_pidfd_open, pid, 0))};
  pollfd ended{process.get(), POLLIN, 0};
  auto is_late
    = poll(&ended, 1, static_cast<int>(hook.timeout_seconds) * 1000) != 1;
  if (is_late)
    kill(-pid, SIGKILL);
  int how = 0;
  if (waitpid(pid, &how, 0) == pid && how == 0)
    return true;
  auto detail = hook.path + (is_late ? " timed out" : " failed")
                + last_output(output.get());
  errno = 0;
  return failure.step == start_step::none
         && failure.set(start_step::run_hook, detail);
}

} // namespace

bool run_hooks(const launch_plan& plan, hook_spec::stage when,
               start_failure& failure) {
  return std::ranges::all_of(
    plan.isolation.devices.hooks, [&](const hook_spec& hook) {
      return hook.when != when || run_hook(plan, hook, failure);
    });
}

bool write_hook_bundle(const isolation_spec& spec, start_failure& failure) {
  auto path = spec.overlay + "/config.json";
  return fill(
           unique_fd{open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644)},
           R"({"ociVersion":"1.0.2","root":{"path":"root"}})")
         || failure.set(start_step::run_hook, path);
}

} // namespace agora::shim
