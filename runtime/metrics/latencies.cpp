// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/metrics/latencies.hpp"

#include <prometheus/histogram.h>
#include <prometheus/registry.h>
#include <prometheus/text_serializer.h>

#include <algorithm>
#include <array>

namespace agora {

namespace {

using latency_family = prometheus::Family<prometheus::Histogram>;

/// Never destroyed: threads may record while the process exits.
prometheus::Registry& latency_registry() {
  static auto* registry = new prometheus::Registry;
  return *registry;
}

latency_family& add_family(const char* name, const char* help) {
  return prometheus::BuildHistogram().Name(name).Help(help).Register(
    latency_registry());
}

/// The buckets reach from an fsync to the pull of a large image.
prometheus::Histogram& series_of(latency_family& family,
                                 const prometheus::Labels& labels = {}) {
  return family.Add(labels,
                    prometheus::Histogram::BucketBoundaries{
                      0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01,
                      0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300});
}

prometheus::Histogram& master_series(master_latency kind) {
  static const std::array all{
    &series_of(
      add_family("agora_master_commit_duration_seconds",
                 "From the proposal of an entry until the leader applies it.")),
    &series_of(add_family("agora_master_allocation_duration_seconds",
                          "One round of the allocator.")),
    &series_of(
      add_family("agora_master_launch_duration_seconds",
                 "From the accept of a task until it is reported running."))};
  return *all.at(static_cast<size_t>(kind));
}

void observe_latency(prometheus::Histogram& series,
                     std::chrono::duration<double> took) {
  series.Observe(std::max(took.count(), 0.0));
}

} // namespace

void declare_master_latencies() {
  master_series(master_latency::commit);
}

void record_latency(master_latency kind, std::chrono::nanoseconds took) {
  observe_latency(master_series(kind), took);
}

void record_operator_latency(std::string_view request,
                             std::chrono::nanoseconds took) {
  static auto& family
    = add_family("agora_master_request_duration_seconds",
                 "From an operator's request until its first answer.");
  observe_latency(series_of(family, {{"request", std::string{request}}}), took);
}

void record_http_latency(std::string_view method, int code,
                         std::chrono::nanoseconds took) {
  static auto& family
    = add_family("agora_http_request_duration_seconds",
                 "From a complete request until its response begins.");
  constexpr auto usual = std::to_array<std::string_view>(
    {"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"});
  if (std::ranges::count(usual, method) == 0)
    method = "other";
  observe_latency(
    series_of(family, {{"method", std::string{method}},
                       {"code", std::to_string(code / 100) + "xx"}}),
    took);
}

std::string latency_metrics_text() {
  return prometheus::TextSerializer{}.Serialize(latency_registry().Collect());
}

} // namespace agora
