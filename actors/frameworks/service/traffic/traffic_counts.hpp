// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

namespace agora::service {

/// What the balancers have sent to a version; see catalog::TrafficSample::Item.
struct traffic_counts {
  uint64_t requests = 0;
  uint64_t errors = 0;
  uint64_t connections = 0;
  uint64_t latency_ms = 0;
  /// A level, so only a sum over servers has a meaning, and none over time.
  uint64_t unanswered = 0;

  traffic_counts& operator+=(const traffic_counts& more) {
    requests += more.requests;
    errors += more.errors;
    connections += more.connections;
    latency_ms += more.latency_ms;
    unanswered += more.unanswered;
    return *this;
  }

  /// What was added after `earlier`; never below 0.
  traffic_counts since(const traffic_counts& earlier) const {
    return {requests - std::min(requests, earlier.requests),
            errors - std::min(errors, earlier.errors),
            connections - std::min(connections, earlier.connections),
            latency_ms - std::min(latency_ms, earlier.latency_ms)};
  }

  friend bool operator==(const traffic_counts&, const traffic_counts&)
    = default;
};

/// Whether requests pass through a balancer's output of this kind.
inline bool is_proxy_kind(std::string_view kind) {
  return kind == "haproxy" || kind == "nginx";
}

/// How much of a service's traffic the figures show.
enum class traffic_coverage : uint8_t {
  /// No registered balancer that measures routes to it.
  none,
  /// One does, or has yet to tell a new scheduler, but no figures arrive.
  silent,
  /// Some proxies report, and others are silent or too old to.
  partial,
  complete,
};

} // namespace agora::service
