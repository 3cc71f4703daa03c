// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/traffic_meter.hpp"

namespace agora::discovery {

namespace {

size_t count_servers(const pool_ptr& which) {
  size_t count = 0;
  if (which)
    for (const auto& entry : which->backends)
      count += entry.second.servers.size();
  return count;
}

/// Moves the counts of a service's instances from `by_server` to `into`.
void move_counts(const catalog::Service& service,
                 std::map<std::string, traffic_counts>& by_server,
                 catalog::TrafficSample& into) {
  std::map<int64_t, traffic_counts> by_config;
  for (const auto& one : service.instances())
    if (auto found = by_server.extract(server_name(one.id()));
        found && one.has_config())
      by_config[one.config()] += found.mapped();
  for (const auto& [config, counts] : by_config) {
    auto& item = *into.add_items();
    item.set_id(service.definition().id());
    item.set_config(config);
    // A connection may fail a reading later than it began.
    item.set_requests(std::max(counts.requests, counts.errors));
    item.set_errors(counts.errors);
    item.set_connections(counts.connections);
    item.set_latency_ms(counts.latency_ms);
    if (counts.unanswered > 0)
      item.set_unanswered(counts.unanswered);
    if (counts.client_errors > 0)
      item.set_client_errors(counts.client_errors);
  }
}

} // namespace

void traffic_meter::take_changes(const pool_changes& changes) {
  for (const auto& [name, after] : changes) {
    auto before = std::exchange(pools_[name], after);
    servers_ = servers_ + count_servers(after) - count_servers(before);
    if (!after)
      pools_.erase(name);
    if (before && read_at_)
      replaced_.try_emplace(name, std::move(before));
  }
}

steady_time traffic_meter::next_reading() const {
  constexpr size_t servers_per_millisecond = 2;
  const std::chrono::milliseconds interval{
    std::clamp<size_t>(servers_ / servers_per_millisecond, 1'000, 5'000)};
  return read_at_ ? *read_at_ + interval : steady_time::min();
}

void traffic_meter::add(const std::string& backend_name,
                        const std::string& server_id,
                        const traffic_counts& counts) {
  if (counts != traffic_counts{})
    counted_[backend_name.substr(0, backend_name.rfind(':'))][server_id]
      += counts;
}

std::optional<traffic_reading> traffic_meter::finish(steady_time now) {
  auto counted = std::exchange(counted_, {});
  auto replaced = std::exchange(replaced_, {});
  auto from = std::exchange(read_at_, now);
  if (!from)
    return std::nullopt;
  traffic_reading reading{*from, now};
  for (auto& [name, by_server] : counted)
    for (const auto* known : {&pools_, &replaced})
      if (auto found = known->find(name);
          found != known->end() && !by_server.empty())
        for (const auto& member : found->second->members)
          move_counts(*member, by_server, reading.samples[member->framework()]);
  return reading;
}

catalog::TrafficSample take_sample(traffic_reading& reading,
                                   const std::string& framework,
                                   const std::string& output_kind) {
  constexpr std::chrono::milliseconds unit{1};
  auto sample = std::exchange(reading.samples[framework], {});
  sample.set_output(output_kind);
  sample.set_until_ms(reading.until.time_since_epoch() / unit);
  sample.set_duration_ms((reading.until - reading.from) / unit);
  return sample;
}

} // namespace agora::discovery
