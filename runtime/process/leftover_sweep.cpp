// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/process/leftover_sweep.hpp"

#include "runtime/process/cgroup_files.hpp"
#include "runtime/process/launcher.hpp"
#include "runtime/process/shim/shim_protocol.hpp"
#include "runtime/process/shim/shim_record.hpp"
#include "runtime/process/unique_fd.hpp"

#include <sys/syscall.h>

#include <algorithm>
#include <charconv>
#include <csignal>
#include <cstring>
#include <dirent.h>
#include <fcntl.h>
#include <filesystem>
#include <memory>
#include <unistd.h>
#include <unordered_map>

namespace agora {
namespace {

/// Kills the process that `seen` describes, and no other that may have got its
/// pid since.
bool kill_exactly(const process_stat& seen, int signal) {
  unique_fd process{static_cast<int>(::syscall(SYS_pidfd_open, seen.pid, 0))};
  if (!process)
    return false;
  auto now = read_process_stat(seen.pid);
  if (!now || now->start_ticks != seen.start_ticks)
    return false;
  return ::syscall(SYS_pidfd_send_signal, process.get(), signal, nullptr, 0)
         == 0;
}

bool is_over(const process_stat& process) {
  return process.state == 'Z' || process.state == 'X';
}

/// Whether the process `shim` has the record of `key` open, deleted or not.
bool holds_record(pid_t shim, const std::string& key) {
  namespace fs = std::filesystem;
  auto name = shim_record_path({}, key);
  std::error_code error;
  fs::directory_iterator fd{"/proc/" + std::to_string(shim) + "/fd", error};
  for (; fd != fs::directory_iterator{}; fd.increment(error))
    if (fs::read_symlink(*fd, error).filename().string().starts_with(name))
      return true;
  return false;
}

/// Whether the session numbered like the first process of `task` is the task's.
/// While any process is in a session, the kernel gives its number to no other.
bool owns_session(const leftover_task& task) {
  if (task.task.pid == 0)
    return false;
  auto leader = read_process_stat(task.task.pid);
  return leader ? leader->start_ticks == task.task.start_ticks : task.just_died;
}

/// Which task a process belongs to.
class owner_index {
public:
  explicit owner_index(std::vector<leftover_task>& tasks) {
    for (auto& task : tasks) {
      by_key_.emplace(task.key, &task);
      if (owns_session(task))
        by_session_.emplace(task.task.pid, &task);
    }
  }

  leftover_task* find(const process_stat& process) const {
    auto session = by_session_.find(process.session);
    if (session != by_session_.end())
      return session->second;
    auto environment = read_small_file("/proc/" + std::to_string(process.pid) + "/environ");
    auto key = by_key_.find(task_key_in(environment));
    return key == by_key_.end() ? nullptr : key->second;
  }

  /// The task whose shim `process` is: its command line names the key.
  leftover_task* find_by_shim(const process_stat& process) const {
    if (process.session != process.pid)
      return nullptr;
    auto words = read_small_file("/proc/" + std::to_string(process.pid) + "/cmdline");
    if (words.c_str() != shim::program_name
        || words.size() <= shim::program_name.size())
      return nullptr;
    auto key = by_key_.find(words.c_str() + shim::program_name.size() + 1);
    return key == by_key_.end() ? nullptr : key->second;
  }

private:
  std::unordered_map<std::string_view, leftover_task*> by_key_;
  std::unordered_map<pid_t, leftover_task*> by_session_;
};

} // namespace

std::string_view task_key_in(std::string_view environment) {
  while (!environment.empty()) {
    auto variable = environment.substr(0, environment.find('\0'));
    auto name_end = variable.find('=');
    if (variable.substr(0, name_end) == task_key_variable
        && name_end != std::string_view::npos)
      return variable.substr(name_end + 1);
    environment.remove_prefix(
      std::min(environment.size(), variable.size() + 1));
  }
  return {};
}

void kill_leftovers(std::vector<leftover_task>& tasks) {
  for (auto& task : tasks) {
    task.killed = 0;
    task.was_started = false;
  }
  owner_index owners{tasks};
  std::unique_ptr<DIR, int (*)(DIR*)> processes{::opendir("/proc"), ::closedir};
  if (processes == nullptr)
    return;
  while (auto entry = ::readdir(processes.get())) {
    std::string_view name{entry->d_name};
    pid_t pid = 0;
    auto end = name.data() + name.size();
    auto parsed = std::from_chars(name.data(), end, pid);
    if (parsed.ec != std::errc{} || parsed.ptr != end || pid == ::getpid())
      continue;
    auto seen = read_process_stat(pid);
    if (!seen || is_over(*seen))
      continue;
    // A shim whose record is lost knows all processes of its task.
    auto owner = owners.find_by_shim(*seen);
    auto is_shim = owner != nullptr;
    if (!is_shim)
      owner = owners.find(*seen);
    if (owner == nullptr)
      continue;
    if (!is_shim || holds_record(pid, owner->key))
      owner->was_started = true;
    if (kill_exactly(*seen, is_shim ? shim::kill_signal : SIGKILL))
      ++owner->killed;
  }
}

} // namespace agora
