// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/routing/server_weights.hpp"

#include <algorithm>

namespace agora::discovery {

namespace {

constexpr uint64_t haproxy_weight_limit = 256;

/// The routed instances of one version.
struct version_servers {
  std::map<std::string, server> servers;
  bool answers = false;

  /// Weights may differ by 1, so that their sum is exact.
  void share_out(uint64_t total) {
    auto left = servers.size();
    for (auto& entry : servers) {
      entry.second.weight = static_cast<uint32_t>(total / left--);
      total -= entry.second.weight;
    }
  }
};

bool is_balanced(const catalog::Instance& one, const backend_member& member) {
  if (one.address().empty() || member.port >= one.ports_size()
      || one.ports(member.port) == 0 || one.ports(member.port) > UINT16_MAX
      || (one.has_canary_percent() && one.canary_percent() == 0))
    return false;
  return serves_by_weight(one) ? !one.is_silent() && !one.is_displaced()
                               : is_routed(one, member.has_alternative);
}

void divide_weight(const backend_member& member, uint32_t percent,
                   version_servers& stable, version_servers& canary) {
  // The sum stays, so that the other apps of a pool keep their shares.
  auto each = member.is_alone && member.weight > 0
                ? std::max(member.weight, 100U)
                : member.weight;
  auto total = std::min<uint64_t>(each * stable.servers.size(),
                                  haproxy_weight_limit * canary.servers.size()
                                    / percent * 100);
  auto share = total * percent / 100;
  canary.share_out(share);
  stable.share_out(total - share);
  for (auto& entry : canary.servers)
    entry.second.is_canary = true;
}

} // namespace

void add_servers(const catalog::Service& service, const backend_member& member,
                 backend& into) {
  version_servers stable;
  version_servers canary;
  uint32_t percent = 0;
  for (const auto& one : service.instances()) {
    if (!is_balanced(one, member))
      continue;
    percent = std::max(percent, one.canary_percent());
    auto& version = one.has_canary_percent() ? canary : stable;
    version.answers = version.answers || !one.is_silent();
    version.servers[server_name(one.id())]
      = {one.address(), static_cast<uint16_t>(one.ports(member.port)),
         member.weight, into.routing.settings.is_http && one.agent_port() != 0};
  }
  if (canary.answers && (percent >= 100 || !stable.answers))
    stable.servers.clear();
  else if (canary.answers && percent > 0)
    divide_weight(member, percent, stable, canary);
  else if (!stable.servers.empty())
    canary.servers.clear();
  into.servers.merge(stable.servers);
  into.servers.merge(canary.servers);
}

void balance_by_weight(pool& which) {
  // Starting canaries count, so that HAProxy has reloaded before they serve.
  if (std::ranges::none_of(which.members, [](const service_ptr& member) {
        return std::ranges::any_of(member->instances(),
                                   &catalog::Instance::has_canary_percent);
      }))
    return;
  for (auto& entry : which.backends)
    if (auto& name = entry.second.routing.settings.balance;
        name == "leastconn" || name == "first" || name == "random")
      name = "roundrobin";
}

} // namespace agora::discovery
