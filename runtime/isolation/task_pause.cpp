// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/isolation/task_pause.hpp"

#include "runtime/isolation/host_program.hpp"
#include "runtime/process/cgroup_files.hpp"
#include "runtime/process/unique_fd.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <filesystem>
#include <poll.h>

namespace agora {

namespace {

using pause_clock = std::chrono::steady_clock;

/// The guard's end of a socket. The guard writes a byte once it is ready, and
/// sees the end of the stream when the pause is over.
constexpr int guard_socket = 3;

/// @returns false if the deadline has come first.
bool await_event(int file, short event, pause_clock::time_point deadline) {
  auto left = std::chrono::ceil<std::chrono::milliseconds>(
    deadline - pause_clock::now());
  pollfd interest{file, event, 0};
  return left.count() > 0
         && ::poll(&interest, 1, static_cast<int>(left.count())) != 0;
}

/// Of the processes in /proc, or of the threads in /proc/PID/task.
std::vector<process_stat> states_in(const std::filesystem::path& directory) {
  std::vector<process_stat> states;
  std::error_code gone;
  for (std::filesystem::directory_iterator at{directory, gone};
       at != std::filesystem::directory_iterator{}; at.increment(gone))
    if (process_stat state;
        load_process_stat((at->path() / "stat").c_str(), state))
      states.push_back(state);
  return states;
}

/// Appends the processes whose parent is in `family` already, and returns them.
std::vector<pid_t> add_generation(std::vector<pid_t>& family) {
  std::vector<pid_t> children;
  for (const auto& process : states_in("/proc"))
    if (std::ranges::count(family, process.parent) > 0
        && std::ranges::count(family, process.pid) == 0)
      children.push_back(process.pid);
  family.insert(family.end(), children.begin(), children.end());
  return children;
}

bool has_stopped(pid_t process) {
  return std::ranges::all_of(
    states_in("/proc/" + std::to_string(process) + "/task"),
    [](const process_stat& thread) {
      return std::string_view{"TtZX"}.contains(thread.state);
    });
}

bool is_still_running(const process_identity& shim) {
  auto state = read_process_stat(shim.pid);
  return state && state->start_ticks == shim.start_ticks;
}

/// Parents stop first. So none forks unseen or notices that its child has
/// stopped, and none is stuck in a `vfork` whose child cannot go on.
bool stop_descendants(pid_t shim, pause_clock::time_point deadline) {
  std::vector<pid_t> family{shim};
  for (auto children = add_generation(family); !children.empty();
       children = add_generation(family)) {
    for (auto child : children)
      ::kill(child, SIGSTOP);
    // Only its parent could wait for a process to stop.
    while (pause_clock::now() < deadline
           && !std::ranges::all_of(children, has_stopped))
      ::poll(nullptr, 0, 1);
    if (pause_clock::now() >= deadline)
      return false;
  }
  return true;
}

bool freeze_cgroup(const std::string& cgroup,
                   pause_clock::time_point deadline) {
  const unique_fd events{
    ::open((cgroup + "/cgroup.events").c_str(), O_RDONLY | O_CLOEXEC)};
  if (!events || !write_small_file(cgroup + "/cgroup.freeze", "1"))
    return errno == ENOENT || errno == ENODEV;
  do {
    std::array<char, 256> text{};
    if (::pread(events.get(), text.data(), text.size() - 1, 0) < 0)
      return errno == ENODEV;
    if (keyed_number(text.data(), "frozen") == 1U)
      return true;
  } while (await_event(events.get(), POLLPRI, deadline));
  return false;
}

bool pause_task(const pause_target& target, pause_clock::time_point deadline) {
  if (!target.cgroup.empty())
    return freeze_cgroup(target.cgroup, deadline);
  return !is_still_running(target.shim)
         || stop_descendants(target.shim.pid, deadline);
}

status pause_and_work(const std::vector<pause_target>& targets,
                      pause_clock::time_point deadline,
                      const std::function<status()>& work) {
  auto is_paused = std::ranges::all_of(targets, [&](const auto& target) {
    return pause_task(target, deadline);
  });
  auto err = is_paused ? work() : status{};
  auto is_late = !is_paused || pause_clock::now() >= deadline;
  std::ranges::for_each(targets, resume_task);
  return is_late ? fail(errc::timeout, "the pause has reached its limit") : err;
}

} // namespace

void resume_task(const pause_target& target) {
  if (!target.cgroup.empty()) {
    write_small_file(target.cgroup + "/cgroup.freeze", "0");
  } else if (is_still_running(target.shim)) {
    // A task that runs could add generations for ever.
    constexpr int generations_limit = 100;
    std::vector<pid_t> family{target.shim.pid};
    for (int generation = 0;
         generation < generations_limit && !add_generation(family).empty();)
      ++generation;
    for (; family.size() > 1; family.pop_back())
      ::kill(family.back(), SIGCONT);
  }
}

status run_while_paused(const std::vector<pause_target>& targets,
                        pause_clock::time_point deadline,
                        const std::string& guard_program,
                        const std::function<status()>& work) {
  if (targets.empty())
    return work();
  auto outcome = fail(errc::launch_failed, "cannot guard the pause");
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return outcome;
  unique_fd ours{ends[0]};
  unique_fd theirs{ends[1]};
  host_program guard{{guard_program, "resume",
                      std::to_string(deadline.time_since_epoch().count())}};
  for (const auto& [cgroup, shim] : targets)
    guard.arguments.insert(
      guard.arguments.end(),
      {cgroup, std::to_string(shim.pid), std::to_string(shim.start_ticks)});
  guard.descriptors = {theirs.get()};
  guard.deadline = deadline + std::chrono::minutes{1};
  guard.on_started = [&](pid_t) {
    theirs.reset();
    if (char ready = 0; await_event(ours.get(), POLLIN, deadline)
                        && ::read(ours.get(), &ready, 1) == 1)
      outcome = pause_and_work(targets, deadline, work);
    ours.reset();
  };
  static_cast<void>(run_host_program(guard));
  return outcome;
}

void guard_pause(const std::vector<std::string>& words) {
  for (auto signal : {SIGHUP, SIGINT, SIGPIPE, SIGTERM})
    std::signal(signal, SIG_IGN);
  auto number = [&](size_t at) {
    return std::strtoll(words[at].c_str(), nullptr, 10);
  };
  std::vector<pause_target> targets;
  for (size_t at = 1; at + 2 < words.size(); at += 3)
    targets.push_back({words[at],
                       {"", static_cast<pid_t>(number(at + 1)),
                        static_cast<uint64_t>(number(at + 2))}});
  if (targets.empty() || ::write(guard_socket, "r", 1) != 1)
    return;
  const pause_clock::time_point deadline{pause_clock::duration{number(0)}};
  if (!await_event(guard_socket, POLLIN, deadline)) {
    std::ranges::for_each(targets, resume_task);
    // An agent that has stalled may yet pause a target, and then die.
    char none = 0;
    [[maybe_unused]] auto size = ::read(guard_socket, &none, 1);
  }
  std::ranges::for_each(targets, resume_task);
}

} // namespace agora
