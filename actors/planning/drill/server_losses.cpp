// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/planning/drill/server_losses.hpp"

#include "runtime/base/words.hpp"

#include <spdlog/fmt/fmt.h>

#include <set>

namespace agora::drill {

void judge_servers(const cluster_copy& cluster, const scenario& what,
                   const server_hosts& servers, Report& out) {
  std::map<std::string, bool> is_lost;
  for (size_t i = 0; i < cluster.agents.size(); ++i)
    is_lost[cluster.agents[i].place.hostname()] |= what.is_lost[i];
  for (size_t i = 0; i < cluster.agents.size(); ++i)
    if (cluster.agents[i].is_attached && !what.is_lost[i])
      is_lost[cluster.agents[i].place.hostname()] = false;
  std::set<std::string> unplaced;
  auto count_left = [&](const std::vector<std::string>& hosts) {
    size_t left = 0;
    for (const auto& host : hosts) {
      auto machine = is_lost.find(host);
      if (machine == is_lost.end())
        unplaced.insert(host);
      left += machine != is_lost.end() && machine->second ? 0 : 1;
    }
    return left;
  };
  if (auto left = count_left(servers.masters);
      left < servers.masters.size() && 2 * left <= servers.voters)
    out.add_problems(fmt::format(
      "the masters lose their quorum, with {} of {} left: no lost instance is "
      "replaced",
      left, servers.voters));
  for (const auto& [name, hosts] : servers.schedulers)
    if (count_left(hosts) == 0)
      out.add_problems("framework " + name
                       + " loses all its schedulers: none of its lost "
                         "instances is replaced");
  for (const auto& [name, hosts] : servers.balancers)
    if (!hosts.empty() && count_left(hosts) == 0)
      out.add_problems("framework " + name
                       + " loses all its balancers: none of its domains and "
                         "service ports answers");
  if (!unplaced.empty())
    out.add_unjudged(
      "masters, schedulers and balancers on hosts that no agent has: "
      + join_words({unplaced.begin(), unplaced.end()}, ", "));
}

} // namespace agora::drill
