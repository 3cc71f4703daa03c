// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/pool.hpp"

#include <optional>

namespace agora::discovery {

/// A place in the changes of one scheduler.
struct stream_position {
  std::string epoch;
  uint64_t sequence = 0;
};

/// What was learned from one service framework.
struct source_update {
  /// The source's number; those that are configured come first.
  size_t source = 0;
  /// Of the scheduler that is being asked.
  std::string url;
  /// Whether its changes arrive as they happen.
  bool is_live = false;
  /// For the log.
  std::string error;
  /// Applies before `changes`.
  std::optional<catalog::Snapshot> snapshot;
  std::vector<catalog::Change> changes;
  steady_time received;
};

/// What the masters say in place of a root that is away.
struct master_update {
  /// The root's number as a source.
  size_t root = 0;
  catalog::Facts facts;
  /// All of them, if a framework has changed.
  std::optional<catalog::Tenants> tenants;
  /// The watch has ended, and nothing else is set.
  bool is_lost = false;
};

/// A tenant's scheduler has a new address.
struct source_moved {
  std::string url;
};

/// What one service framework is told about this balancer.
struct balancer_report {
  catalog::Report summary;
  /// The same object for as long as they are unchanged.
  std::shared_ptr<const catalog::Findings> findings;
  /// Unlike the rest, they are sent only once.
  std::vector<catalog::TrafficSample> traffic = {};
};

} // namespace agora::discovery
