// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/sandbox/sandbox_collection.hpp"

#include "actors/agent/sandbox/sandbox_gc_policy.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/process/shim/shim_record.hpp"

namespace agora {

size_t remove_sandboxes(sandbox_files& files, const sandbox_remove& plan) {
  size_t removed = 0;
  auto remove = [&](const std::filesystem::path& sandbox) {
    auto err = files.remove(sandbox);
    ++(err ? files.removals.failed : files.removals.succeeded);
    if (err)
      logfmt::warn("sandbox not removed path={} reason={}", sandbox.string(),
                   describe(err));
    else
      ++removed;
  };
  for (const auto& sandbox : plan.sandboxes)
    remove(sandbox);
  auto by_age = removed;
  for (const auto& sandbox : plan.expendable) {
    if (files.disk_used(root_of_sandbox(sandbox)) < plan.disk_limit)
      break;
    remove(sandbox);
  }
  if (removed > 0)
    logfmt::info("sandboxes removed count={} for_disk_space={}", removed,
                 removed - by_age);
  return removed;
}

size_t collect_sandboxes_offline(const std::filesystem::path& work_dir,
                                 const sandbox_gc_settings& settings) {
  auto files = make_posix_sandbox_files();
  auto inventory = files->list(sandbox_root(work_dir));
  if (!inventory)
    return 0;
  std::set<std::filesystem::path> in_use;
  for (const auto& sandbox : inventory->sandboxes) {
    auto container = sandbox.path.filename();
    auto record = shim_record_path(run_directory(work_dir), container);
    std::error_code ignored;
    if (std::filesystem::exists(record, ignored) && !recorded_as_over(record))
      in_use.insert(container);
  }
  // Not by age: a task that ended while no agent ran still has an old sandbox.
  auto for_space = settings;
  for_space.age = std::chrono::years{100};
  return remove_sandboxes(
    *files, sandboxes_to_remove(std::move(*inventory), in_use, for_space,
                                std::chrono::system_clock::now()));
}

} // namespace agora
