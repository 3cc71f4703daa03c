// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/ping_planner.hpp"

#include <algorithm>

namespace agora::network {

namespace {

std::set<ipv4> subnets_to_choose_from(const network_view& view,
                                      const identity& name) {
  const auto* service = view.find(name);
  if (service == nullptr || !view.settings())
    return {};
  const address_plan plan{*view.settings()};
  std::set<ipv4> all;
  for (const auto& one : service->instances())
    if (one.is_ready())
      all.insert(plan.subnet_of(one.address()).first);
  return all.size() > 1 ? all : std::set<ipv4>{};
}

} // namespace

bool ping_planner::follow(const network_view& view,
                          const std::set<identity>& changed) {
  auto has_changed = false;
  for (const auto& name : changed) {
    auto now = subnets_to_choose_from(view, name);
    for (auto first : now)
      if (++users_[first] == 1)
        has_changed = true;
    if (auto before = subnets_.extract(name))
      for (auto first : before.mapped())
        if (--users_[first] == 0) {
          users_.erase(first);
          has_changed = true;
        }
    if (!now.empty())
      subnets_[name] = std::move(now);
  }
  return has_changed;
}

ping_targets ping_planner::plan(const std::vector<peer_node>& peers,
                                ipv4 own) const {
  ping_targets made;
  // The distance wraps around, so the subnets form a ring.
  std::vector<std::pair<ipv4, const peer_node*>> ring;
  for (const auto& one : peers) {
    ring.emplace_back(one.tasks.first - own, &one);
    if (users_.contains(one.tasks.first))
      made.used.push_back(one);
  }
  std::ranges::sort(ring);
  ring.resize(std::min(ring.size(), sample_size));
  for (const auto& [distance, one] : ring)
    if (!users_.contains(one->tasks.first))
      made.sampled.push_back(*one);
  return made;
}

} // namespace agora::network
