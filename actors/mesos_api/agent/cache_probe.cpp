// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/agent/cache_probe.hpp"

#include "actors/agent/sandbox/sandbox_layout.hpp"

#include <fstream>

namespace agora::mesos {

namespace {

metric_values measure_caches(const std::filesystem::path& work_dir) {
  metric_values values;
  auto add = [&](const std::string& cache, double entries, uint64_t bytes) {
    values["slave/cache_" + cache + "_entries"] += entries;
    values["slave/cache_" + cache + "_bytes"] += static_cast<double>(bytes);
  };
  add("downloads", 0, 0);
  add("images", 0, 0);
  std::error_code code;
  for (std::filesystem::recursive_directory_iterator at{
         fetch_cache_root(work_dir), code};
       !code && at != end(at); at.increment(code)) {
    std::error_code no_file;
    // Lock files are empty.
    if (auto bytes = at->file_size(no_file); !no_file && bytes > 0)
      add("downloads", 1, bytes);
  }
  values["containerizer/fetcher/cache_size_used_bytes"]
    = values["slave/cache_downloads_bytes"];
  // image_cache describes the layout.
  for (const std::string kind : {"unpacked", "stacked", "layers"})
    for (std::filesystem::directory_iterator at{work_dir / "images" / kind,
                                                code};
         !code && at != end(at); at.increment(code))
      if (uint64_t bytes = 0; std::ifstream{at->path() / "bytes"} >> bytes)
        add("images", kind == "layers" ? 0 : 1, bytes);
  return values;
}

/// Counts the records of cni_attachments in `below` of each subdirectory.
double count_interfaces(const std::filesystem::path& directory,
                        const char* below) {
  double count = 0;
  std::error_code code;
  for (std::filesystem::directory_iterator group{directory, code};
       !code && group != end(group); group.increment(code)) {
    std::error_code gone;
    for (std::filesystem::directory_iterator at{group->path() / below, gone};
         !gone && at != end(at); at.increment(gone))
      count += at->path().extension() == ".json" ? 1 : 0;
  }
  return count;
}

} // namespace

void cache_probe::add_metrics(metric_values& values) {
  const std::lock_guard guard{mutex_};
  if (auto begun = std::chrono::steady_clock::now(); begun >= due_) {
    measured_ = measure_caches(work_dir_);
    measured_["slave/network_interfaces_attached"]
      = count_interfaces(work_dir_ / "groups", ".");
    measured_["slave/network_interfaces_releasing"]
      = count_interfaces(work_dir_ / "containers", "dissolved");
    due_ = begun + 20 * (std::chrono::steady_clock::now() - begun);
  }
  values.insert(measured_.begin(), measured_.end());
}

} // namespace agora::mesos
