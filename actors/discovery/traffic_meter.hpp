// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/output.hpp"
#include "runtime/contract/traffic_counts.hpp"

namespace agora::discovery {

/// Says when a proxy's counters are to be read, and sums those of its servers
/// for each version of each service. No I/O.
class traffic_meter {
public:
  void take_changes(const pool_changes& changes);

  /// Once a second, and down to every 5 s with many servers.
  steady_time next_reading() const;

  bool is_due(steady_time now) const {
    return now >= next_reading();
  }

  /// Notes what a server has got since it was last read. It counts only for a
  /// member of that backend, since a tenant can choose its servers' names.
  void add(const std::string& backend_name, const std::string& server_id,
           const traffic_counts& counts);

  /// Ends a reading of all servers. The first one yields nothing, because its
  /// counts are of an unknown time.
  std::optional<traffic_reading> finish(steady_time now);

  /// After a failure: makes the next reading a first one.
  void interrupt() {
    read_at_.reset();
    counted_.clear();
  }

private:
  pool_changes pools_;
  /// Changed pools as they were at the last reading, for instances that have
  /// ended since.
  pool_changes replaced_;
  size_t servers_ = 0;
  /// By pool and server.
  std::map<std::string, std::map<std::string, traffic_counts>> counted_;
  std::optional<steady_time> read_at_;
};

/// A framework's part of a reading. An empty one tells it that there was no
/// request, which differs from no report.
catalog::TrafficSample take_sample(traffic_reading& reading,
                                   const std::string& framework,
                                   const std::string& output_kind);

} // namespace agora::discovery
