// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/sleeper_table.hpp"
#include "actors/discovery/traffic_meter.hpp"
#include "tests/simulation/services/serving/app_processes.hpp"

namespace agora::simulation {

enum class request_outcome : uint8_t { served, slow, failed };

/// HAProxy, as discovery configures it: round robin, retries at other servers,
/// and no use of a server that has failed twice until it accepts again. It
/// cannot tell a frozen server from a slow one. Requests take no time.
class proxy_model {
public:
  explicit proxy_model(app_processes& processes) : processes_(processes) {
    // nop
  }

  void apply(const discovery::output_batch& batch);

  /// Empty if no route has this host name.
  std::vector<discovery::server> servers_for(const std::string& host) const;

  bool restricts(const std::string& host, const std::string& path) const;

  request_outcome forward(const std::string& host);

  /// Counts requests that were sent to a server for this host name.
  void count(const std::string& host, const discovery::server& server,
             const traffic_counts& counts);

  /// A request is served or held. Those of `forward` are a monitor's, which
  /// keep no app awake.
  void note_use(const std::string& host, world::time_point now);

  /// Adds the apps that may sleep, and were used within the last second.
  void report_use(world::time_point now, discovery::output_report& into) const;

  bool is_asleep(const std::string& host) const;

  /// Set if discovery reads its counters.
  std::optional<discovery::traffic_meter> meter;

private:
  /// Each has the name and the settings of a backend.
  std::vector<std::pair<std::string, const discovery::backend*>>
  backends_for(const std::string& host) const;

  static constexpr size_t retries = 3;
  static constexpr size_t failures_limit = 2;

  app_processes& processes_;
  discovery::pool_changes pools_;
  discovery::sleeper_table sleepers_;
  /// By backend.
  std::map<std::string, world::time_point> used_at_;
  /// By host name.
  std::map<std::string, size_t> turns_;
  /// Failed connections in a row, by endpoint.
  std::map<std::string, size_t> failures_;
};

} // namespace agora::simulation
