// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora-shim/init_steps.hpp"

#include "tools/agora-shim/task_start.hpp"
#include "tools/agora-shim/task_watch.hpp"

#include <csignal>
#include <utility>

namespace agora::shim {

namespace {

pid_t start_init_step(launch_plan& plan, std::vector<std::string>& words,
                      const task_streams& streams, start_failure& failure) {
  std::vector<char*> arguments(words.size() + 1);
  for (size_t i = 0; i < words.size(); ++i)
    arguments[i] = words[i].data();
  auto* program = std::exchange(plan.spec.program, arguments[0]);
  plan.arguments.swap(arguments);
  auto pid = start_task(plan, streams, failure);
  plan.arguments.swap(arguments);
  plan.spec.program = program;
  return pid;
}

/// Viewers read a failure, and a step's arguments may have a password.
std::string name_of_step(size_t number, const std::vector<std::string>& words) {
  constexpr size_t shown_bytes = 100;
  return "init step " + std::to_string(number) + " ("
         + words[0].substr(0, shown_bytes) + ") ";
}

} // namespace

// The wording of a failure is part of the record's format: agents refuse a line
// that they do not know, so `stored_wording::cause_in` reads this sentence.
bool run_init_steps(launch_plan& plan, container_cgroups& cgroups,
                    task_streams& streams, start_failure& failure) {
  size_t number = 0;
  for (auto& words : plan.isolation.init_steps) {
    auto text = name_of_step(++number, words);
    auto pid = start_init_step(plan, words, streams, failure);
    if (pid == 0) {
      errno = failure.error_number;
      return failure.step == start_step::execute
             && failure.set(start_step::init, text + "cannot be executed");
    }
    // Each step is process 1 too, so nothing of it is left to use the next
    // /proc before that has its masks.
    auto is_first = plan.isolation.docker.is_process_one;
    auto end = watch_step(pid, plan.init_pid, cgroups.memory_alarm(), streams,
                          {is_first ? SIGTERM : 0, false, is_first});
    if (end.has_succeeded())
      continue;
    text += end.code == CLD_EXITED ? "exited with status "
                                   : "was terminated by signal ";
    text += std::to_string(end.status);
    if (cgroups.was_out_of_memory())
      text += ": it exceeded its memory limit";
    errno = 0;
    return failure.set(start_step::init, text);
  }
  return true;
}

} // namespace agora::shim
