// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/process/tree_usage.hpp"

#include "runtime/process/cgroup_files.hpp"
#include "runtime/process/shim/shim_protocol.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <vector>

namespace agora {

namespace {

/// The times of a reused shim include those of its earlier tasks.
void subtract_earlier_tasks(process_stat& root) {
  const auto variables
    = read_small_file("/proc/" + std::to_string(root.pid) + "/environ");
  const auto name = std::string{shim::earlier_ticks_variable} + "=";
  auto at = variables.find(name);
  if (at == std::string::npos)
    return;
  auto value = std::string_view{variables}.substr(at + name.size());
  for (auto* ticks : {&root.user_ticks, &root.system_ticks})
    if (uint64_t earlier = 0; take_number(value, earlier))
      *ticks -= std::min(*ticks, earlier);
}

} // namespace

std::optional<tree_usage> read_tree_usage(const process_identity& root) {
  constexpr size_t threads_limit = 20'000;
  if (!is_alive(root, root.boot_id))
    return std::nullopt;
  auto ticks_per_second = static_cast<double>(::sysconf(_SC_CLK_TCK));
  auto page_bytes = static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
  tree_usage sum;
  size_t threads = 0;
  // Parents come first, so a child that is reaped meanwhile never counts twice.
  std::vector<pid_t> processes{root.pid};
  for (size_t i = 0; i < processes.size(); ++i) {
    auto found = read_process_stat(processes[i]);
    if (!found)
      continue;
    if (i == 0)
      subtract_earlier_tasks(*found);
    sum.user_seconds
      += static_cast<double>(found->user_ticks) / ticks_per_second;
    sum.system_seconds
      += static_cast<double>(found->system_ticks) / ticks_per_second;
    const std::filesystem::path files = "/proc/" + std::to_string(found->pid);
    uint64_t mapped = 0;
    uint64_t resident = 0;
    uint64_t shared = 0;
    std::ifstream{files / "statm"} >> mapped >> resident >> shared;
    sum.anonymous_bytes += (resident - std::min(resident, shared)) * page_bytes;
    std::error_code error;
    for (std::filesystem::directory_iterator at{files / "task", error}, end;
         !error && at != end; at.increment(error)) {
      if (++threads > threads_limit)
        return std::nullopt;
      std::ifstream children{at->path() / "children"};
      for (pid_t child = 0; children >> child;)
        processes.push_back(child);
    }
  }
  return sum;
}

} // namespace agora
