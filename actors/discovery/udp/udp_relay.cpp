// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/udp/udp_relay.hpp"

#include "runtime/contract/codes.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>

namespace agora::discovery {

namespace {

constexpr std::chrono::seconds udp_retry_interval{2};

bool has_udp_ports(const pool& which) {
  return std::ranges::any_of(which.backends, [](const auto& entry) {
    return !entry.second.routing.udp_ports.empty();
  });
}

std::vector<udp_target> udp_targets_of(const backend& one) {
  std::vector<udp_target> targets;
  for (const auto& [name, where] : one.servers)
    if (where.weight > 0)
      targets.push_back({{where.address, where.port}, where.weight});
  return targets;
}

} // namespace

udp_relay::udp_relay(host_finder hosts_of, std::filesystem::path sources_file)
  : hosts_of_(std::move(hosts_of)), forwarder_(std::move(sources_file)) {
  // nop
}

void udp_relay::sync(const pool_changes& changes, steady_time now) {
  auto is_due = !findings_.empty() && now >= retry_at_;
  for (const auto& [name, changed] : changes) {
    is_due |= pools_.erase(name) > 0;
    if (changed && has_udp_ports(*changed))
      is_due = pools_.emplace(name, changed).second;
  }
  if (!is_due)
    return;
  retry_at_ = now + udp_retry_interval;
  std::vector<udp_route> routes;
  std::vector<std::string> owners;
  for (const auto& [name, one] : pools_)
    for (const auto& [backend_name, part] : one->backends)
      for (auto port : part.routing.udp_ports) {
        auto is_public = part.routing.public_udp_ports.contains(port);
        for (const auto& host : hosts_of_(part.routing, is_public)) {
          routes.push_back({{host, port}, udp_targets_of(part), is_public});
          owners.push_back(name);
        }
      }
  findings_.clear();
  auto refused = forwarder_.set_routes(routes);
  for (const auto& [index, why] : refused)
    findings_[owners[index]].push_back(
      {catalog::Finding::NOTE,
       fmt::format("port {}/udp is taken ({})", routes[index].listen.port, why),
       -1, codes::port_refused});
  private_sockets_.clear();
  for (size_t index = 0; index < routes.size(); ++index)
    if (!routes[index].is_public && !refused.contains(index))
      private_sockets_.push_back(routes[index].listen);
}

void udp_relay::report(pool_findings& findings) const {
  for (const auto& [name, found] : findings_)
    std::ranges::copy(found, std::back_inserter(findings[name]));
}

} // namespace agora::discovery
