// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/workers/owned_actor.hpp"

#include "agora/doctor/reports.pb.h"

#include <chrono>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

namespace agora::doctor {

/// Reads a node's answer, and works out its clock's offset. The node has read
/// its clock between the request and `now_ns`, so only a time outside of that
/// span counts, and a slow answer is never taken for skew.
/// @returns nothing for a request, and for what is malformed or too large.
std::optional<NodeReport> read_report(const std::string& message,
                                      int64_t now_ns);

/// Makes the reports of this process. That of a master also keeps its peers'.
/// Any thread may call it, and no call waits for a disk.
class node_probe {
public:
  /// @param complete Adds what only this kind of node has; may be null.
  explicit node_probe(const std::vector<std::filesystem::path>& directories,
                      std::function<void(NodeReport&)> complete = {});

  /// The actor "disk probe" has the disks measured while nobody asks for a
  /// report. Without it, they soon count as not responding.
  owned_actor spawn_timer(caf::actor_system& system) const;

  /// A NodeMessage that asks for a report.
  static std::string request();

  /// The NodeMessage for `message`; empty unless that is a request.
  std::string answer(const std::string& message) const;

  /// Keeps a peer's report, or answers its request.
  std::string take(uint32_t peer, const std::string& message);

  /// Serialized Reports: its own, and the recent ones of its peers.
  std::string masters(uint32_t own_number) const;

  /// The highest fraction of bytes or inodes in use on the disks that this
  /// process probes, for its metrics.
  static double fullest_disk();

private:
  struct disk_cell;

  NodeReport report() const;

  std::vector<std::shared_ptr<disk_cell>> disks_;
  std::function<void(NodeReport&)> complete_;
  mutable std::mutex mutex_;
  /// Each with the time when it is too old.
  std::map<uint32_t,
           std::pair<std::chrono::steady_clock::time_point, NodeReport>>
    peers_;
};

} // namespace agora::doctor
