// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/testing/simulated_cluster.hpp"
#include "storage/history/history_directory.hpp"
#include "tests/support/memory_bulk_store.hpp"

namespace agora::simulation {

/// One master's history, which outlives its processes but not its disk.
struct kept_history {
  std::shared_ptr<bulk_store> data;
  std::string disk_uid;
  bool is_disk_full = false;
  /// How often it has begun without data.
  uint64_t beginnings = 0;
};

/// For simulated_master::configure. `kept` must outlive the run.
inline void keep_history(world& sim, kept_history& kept,
                         const simulated_master& which,
                         const std::filesystem::path& path,
                         master_node_options& options) {
  if (const auto& uid = which.disk->identity().uid;
      std::exchange(kept.disk_uid, uid) != uid) {
    kept.data = std::make_shared<memory_bulk_store>();
    ++kept.beginnings;
  }
  options.settings.recorder = std::make_shared<history::recorder>();
  auto& disk
    = *(options.history_disk = std::make_shared<history::directory_settings>());
  disk.path = path;
  disk.bounds.segment_bytes = 4'000;
  disk.measure_disk = [&kept] {
    constexpr uint64_t size = uint64_t{1} << 40;
    return std::filesystem::space_info{size, size,
                                       kept.is_disk_full ? 0 : size};
  };
  disk.uptime = [&sim] {
    return sim.passed();
  };
  disk.open_in_memory = [data = kept.data] {
    return std::shared_ptr<bulk_store>{data.get(), [data](bulk_store*) {}};
  };
}

} // namespace agora::simulation
