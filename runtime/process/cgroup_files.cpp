// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/process/cgroup_files.hpp"

#include "runtime/base/read_file.hpp"
#include "runtime/process/proc_stat.hpp"
#include "runtime/process/unique_fd.hpp"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <dirent.h>
#include <fcntl.h>

namespace agora {

namespace {

void kill_members(const std::string& path) {
  if (write_small_file(path + "/cgroup.kill", "1"))
    return;
  // Without this, forks could outrun the kills.
  write_small_file(path + "/pids.max", "0");
  const auto members = read_small_file(path + "/cgroup.procs");
  std::string_view rest = members;
  for (uint64_t pid = 0; take_number(rest, pid);) {
    rest.remove_prefix(rest.starts_with('\n') ? 1 : 0);
    if (pid != 0) // 0 stands for one in another pid namespace.
      ::kill(static_cast<pid_t>(pid), SIGKILL);
  }
}

} // namespace

std::string read_small_file(const std::string& path) {
  constexpr size_t bytes_limit = size_t{4} << 20;
  return read_file(path, bytes_limit).bytes;
}

bool write_small_file(const std::string& path, std::string_view value) {
  const unique_fd file{::open(path.c_str(), O_WRONLY | O_CLOEXEC)};
  return file && ::write(file.get(), value.data(), value.size()) >= 0;
}

std::optional<uint64_t> keyed_number(std::string_view text,
                                     std::string_view name) {
  for (size_t at = 0; (at = text.find(name, at)) != std::string_view::npos;
       ++at) {
    auto rest = text.substr(at + name.size());
    uint64_t number = 0;
    if ((at > 0 && text[at - 1] != '\n') || !rest.starts_with(' '))
      continue;
    rest.remove_prefix(1);
    if (take_number(rest, number))
      return number;
  }
  return std::nullopt;
}

cgroup_memory read_cgroup_memory(const std::string& path, bool is_v2) {
  auto number = [&](const char* file) -> uint64_t {
    return std::strtoull(read_small_file(path + file).c_str(), nullptr, 10);
  };
  // The mark comes first, so that cache which grows meanwhile is no spike.
  auto peak = number(is_v2 ? "/memory.peak" : "/memory.max_usage_in_bytes");
  auto stat = read_small_file(path + "/memory.stat");
  if (stat.empty())
    return {};
  auto counter = [&](const char* v2_name, const char* v1_name) {
    return keyed_number(stat, is_v2 ? v2_name : v1_name).value_or(0);
  };
  auto shared = counter("shmem", "total_shmem");
  auto files = std::max(counter("file", "total_cache"), shared) - shared;
  auto kernel
    = is_v2 ? counter("slab", "") : number("/memory.kmem.usage_in_bytes");
  return {counter("anon", "total_rss") + shared, files + kernel, peak};
}

// NOLINTNEXTLINE(misc-no-recursion): PATH_MAX bounds the depth.
bool destroy_cgroup(const std::string& path) {
  if (::rmdir(path.c_str()) == 0 || errno != EBUSY)
    return true;
  kill_members(path);
  auto* directory = ::opendir(path.c_str());
  if (directory == nullptr)
    return false;
  // NOLINTNEXTLINE(concurrency-mt-unsafe): the stream is not shared.
  while (const auto* entry = ::readdir(directory)) {
    const std::string_view name = entry->d_name;
    if (entry->d_type == DT_DIR && name != "." && name != "..")
      destroy_cgroup(path + "/" + entry->d_name);
  }
  ::closedir(directory);
  return false;
}

} // namespace agora
