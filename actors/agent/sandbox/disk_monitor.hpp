// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/sandbox/volume_disks.hpp"
#include "runtime/workers/job_lane.hpp"

#include <atomic>
#include <future>
#include <map>

namespace agora {

/// Checks an agent's mount and path disks, each on a thread of its own.
class disk_monitor {
public:
  disk_monitor(std::filesystem::path work_dir,
               const std::vector<disk_source>& disks);

  /// Claims and checks all disks. Blocks for up to 5 s, but not again for a
  /// disk that still hangs. One thread at a time may call it.
  /// @returns why each unusable disk is so, by its root.
  std::map<std::string, std::string> check();

  /// From any thread.
  /// @returns errc::timeout if the disk with this disk_link hung at the last
  /// check.
  status check_responsive(const std::filesystem::path& link) const;

  /// Of the declared disks, and of former ones, which may have retained
  /// volumes.
  std::set<std::filesystem::path> links() const;

private:
  struct watched_disk {
    disk_source source;
    std::future<status> answer;
    std::chrono::steady_clock::time_point deadline;
    std::atomic<bool> hangs = false;
  };

  std::filesystem::path work_dir_;
  /// By disk_link.
  std::map<std::filesystem::path, watched_disk> disks_;
  /// A disk has one probe at a time.
  job_lane probes_{"disk probes", {.waiting = 100'000}};
};

} // namespace agora
