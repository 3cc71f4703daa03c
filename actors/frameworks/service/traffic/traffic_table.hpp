// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/state/service_context.hpp"
#include "actors/frameworks/service/traffic/traffic_waits.hpp"
#include "runtime/contract/traffic_counts.hpp"

#include <deque>

namespace agora::service {

/// Means over the traffic_table::rate_window that ends `at`.
struct traffic_rates {
  timestamp at = 0;
  /// Both are per second.
  float requests = 0;
  float errors = 0;
  /// Unset without an HTTP request.
  std::optional<float> latency_ms = {};
};

/// The requests of a span of time that ends `at`.
struct request_tally {
  timestamp at = 0;
  uint64_t requests = 0;
  uint64_t errors = 0;
};

/// The traffic of one configuration of a service.
struct version_traffic {
  struct sample {
    timestamp at = 0;
    /// The number of the proxy that has reported it.
    size_t proxy = 0;
    traffic_counts counts;
  };

  traffic_counts total;
  timestamp last_request_at = 0;
  std::vector<sample> recent;
  /// Oldest first. It has gaps where no proxy has reported.
  std::deque<traffic_rates> history;
  /// The last minute that had requests, oldest first. It outlasts a silence,
  /// which is no sign of a recovery.
  std::vector<request_tally> last_minute;
  timestamp last_error_at = 0;
  /// Since then.
  uint64_t successes = 0;
};

/// The balancers' figures for each version of each service. They are in memory
/// only, so a new scheduler starts from 0.
class traffic_table {
public:
  static constexpr timestamp rate_window = 10'000;
  static constexpr timestamp history_interval = 5'000;
  static constexpr timestamp history_length = 600'000;

  static constexpr timestamp failure_window = 60'000;

  /// By Spec::config.
  using version_map = std::map<timestamp, version_traffic>;

  explicit traffic_table(const service_context& context) : context_(context) {
    // nop
  }

  /// Adds the samples of a registered balancer. It skips repeated samples, and
  /// the items of unknown services and versions.
  void take_report(const std::string& balancer_name,
                   const catalog::Report& report);

  /// All that this scheduler was told. It never falls while the configuration
  /// is the target's or has instances, except for `unanswered`, which is from
  /// each proxy's last sample.
  traffic_counts total(const std::string& id, timestamp config) const;

  /// @param since When the version got its present share of the requests.
  traffic_waits waits(const std::string& id, timestamp config,
                      timestamp since = 0) const;

  /// The last minute with requests, if most of them failed and the latest have
  /// not succeeded. It ends with the last error.
  std::optional<request_tally> failures(const std::string& id,
                                        timestamp config) const;

  /// Of all versions together. It is too low unless the coverage is complete.
  double requests_per_second(const std::string& id) const;

  traffic_coverage coverage(const std::string& id) const;

  /// The name of a lost balancer whose proxy may still route to the service;
  /// empty if there is none.
  std::string lost_balancer_of(const std::string& id) const;

  /// Those that have had requests.
  const version_map& versions(const std::string& id) const;

  traffic_rates rates(const version_traffic& version) const;

private:
  /// One output of a balancer.
  struct proxy {
    uint64_t until_ms = 0;
    /// When each recent sample arrived, and its duration.
    std::vector<std::pair<timestamp, uint32_t>> samples;
  };

  bool is_recent(timestamp at) const;
  /// The time that a proxy's recent samples cover; 0 if it is silent.
  double covered_seconds(size_t number) const;
  bool admit(proxy& from, const catalog::TrafficSample& sample) const;
  void add(size_t number, const catalog::TrafficSample::Item& item);
  void forget_unused();
  void extend_histories();

  const service_context& context_;
  std::map<std::string, version_map> services_;
  /// By balancer and output.
  std::map<std::pair<std::string, std::string>, size_t> numbers_;
  std::map<size_t, proxy> proxies_;
  size_t next_number_ = 0;
  timestamp history_slot_ = 0;
};

} // namespace agora::service
