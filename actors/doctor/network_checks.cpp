// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/doctor/network_checks.hpp"

#include "runtime/base/words.hpp"
#include "runtime/network/address_plan.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <map>

namespace agora::doctor {

namespace {

using network::Overview;
using network::PeerProblem;

std::string first_hosts(std::vector<std::string> hosts) {
  constexpr size_t shown_limit = 5;
  if (auto count = hosts.size(); count > shown_limit) {
    hosts.resize(shown_limit);
    hosts.push_back(fmt::format("and {} more", count - shown_limit));
  }
  return join_words(hosts, ", ");
}

/// The hosts at the ends of such paths; empty if there is none. One firewall
/// makes all agents complain, so the host with the most bad paths comes first.
std::string hosts_with_bad_paths(const Overview& seen, PeerProblem::Kind kind) {
  // A machine that is down is silent too, and the check `agent` reports it.
  std::map<std::string, std::string> attached;
  for (const auto& agent : seen.agents())
    if (agent.is_attached() && agent.condition().problem().empty())
      attached[agent.agent_id()] = agent.hostname();
  std::map<std::string, int> paths;
  std::vector<std::string> hosts;
  for (const auto& agent : seen.agents())
    for (const auto& peer : agent.condition().peers())
      if (peer.kind() == kind && attached.contains(agent.agent_id())
          && attached.contains(peer.agent_id()))
        for (const auto& host : {attached[peer.agent_id()], agent.hostname()})
          if (++paths[host] == 1)
            hosts.push_back(host);
  std::ranges::sort(hosts, {}, [&](const std::string& host) {
    return std::pair{-paths[host], host};
  });
  return first_hosts(std::move(hosts));
}

void examine_encryption(const Overview& seen, Diagnosis& out) {
  std::vector<std::string> hosts;
  // An absent agent keeps all others from being ready, so it comes first.
  for (auto is_attached : {false, true})
    for (const auto& agent : seen.agents())
      if (agent.delays_encryption() && agent.is_attached() == is_attached)
        hosts.push_back(agent.hostname() + (is_attached ? "" : " (absent)"));
  if (hosts.empty())
    return;
  add_finding(
    out, Finding::WARNING, "network", "encryption",
    "traffic between machines is clear text until these are ready: "
      + first_hosts(std::move(hosts)),
    fmt::format("Upgrade their agents, and open UDP port {} between all "
                "machines. Each needs wireguard-tools, and wireguard-go if its "
                "kernel has no WireGuard; restart its agent after installing "
                "those. Remove dead agents with `agora gone`.",
                seen.settings().port() + 1));
}

void examine_tunnels(const Overview& seen, bool is_used, Diagnosis& out) {
  auto port = seen.settings().port() + (seen.settings().encrypt() ? 1 : 0);
  if (auto hosts = hosts_with_bad_paths(seen, PeerProblem::SILENT);
      !hosts.empty())
    add_finding(
      out, is_used ? Finding::CRITICAL : Finding::WARNING, "network", "tunnel",
      fmt::format(
        "UDP port {} seems blocked between machines, most affected first: {}",
        port, hosts),
      fmt::format("Open UDP port {} between all agents, in their firewalls and "
                  "security groups.",
                  port));
  if (auto hosts = hosts_with_bad_paths(seen, PeerProblem::SMALL_MTU);
      !hosts.empty())
    add_finding(out, Finding::WARNING, "network", "tunnel",
                "a path with a smaller MTU loses large packets between "
                "machines, most affected first: "
                  + hosts,
                "Give all agents that path's MTU, which `tracepath` shows, as "
                "--network-mtu. Then restart them and their tasks.");
}

void examine_room(const std::string& subject, int64_t used, int64_t limit,
                  const char* what, const char* remedy, Diagnosis& out) {
  if (limit > 0 && used * 10 >= limit * 9)
    add_finding(out, Finding::WARNING, "network", subject,
                fmt::format("it is {}exhausted: {} of {} {} are in use",
                            used < limit ? "nearly " : "", used, limit, what),
                remedy);
}

} // namespace

void examine_network(const Overview& seen, Diagnosis& out) {
  if (!seen.has_settings() || network::check_settings(seen.settings()))
    return;
  auto is_used = !seen.services().empty();
  for (const auto& agent : seen.agents())
    is_used = is_used || agent.condition().addresses_used() > 0;
  for (const auto& agent : seen.agents()) {
    if (!agent.is_attached())
      continue;
    auto subject
      = fmt::format("agent {} ({})", agent.agent_id(), agent.hostname());
    // One that has an MTU has joined. A lack of addresses has its own finding.
    if (const auto& problem = agent.condition().problem();
        !problem.empty()
        && agent.condition().addresses_used()
             < std::max(agent.addresses_limit(), 1U))
      add_finding(
        out, is_used ? Finding::WARNING : Finding::NOTE, "network", subject,
        "it starts no task on the cluster network"
          + std::string{agent.condition().mtu() > 0
                          ? ": "
                          : ", and a balancer on its machine reaches none: "}
          + problem,
        "Remove the cause. `agorad check` tests that machine.");
    examine_room(
      "subnet of " + subject, agent.condition().addresses_used(),
      agent.addresses_limit(), "addresses",
      "Add agents, or set the network up again with a shorter --agent-prefix.",
      out);
  }
  examine_tunnels(seen, is_used, out);
  examine_encryption(seen, out);
  const network::address_plan plan{seen.settings()};
  auto range = "range " + plan.range().text();
  examine_room(
    range, std::ranges::count_if(seen.agents(), &Overview::Agent::has_subnet),
    plan.subnets_limit(), "subnets",
    "Remove dead agents with `agora gone`, or set the network up again with a "
    "wider --range.",
    out);
  examine_room(
    range, seen.services_size(), plan.numbers_limit(), "virtual addresses",
    "Destroy unused apps, or set the network up again with a wider --range.",
    out);
  for (const auto& service : seen.services())
    for (const auto& warning : service.warnings())
      add_finding(
        out, Finding::WARNING, "network",
        "app " + service.name()
          + (service.tenant().empty() ? "" : " of " + service.tenant()),
        warning, "Correct its definition. `agora network` lists the services.");
  if (seen.is_truncated())
    add_finding(out, Finding::NOTE, "network", "services",
                "there are too many to check them all",
                "`agora network show GROUP` has the warnings of a group.");
}

} // namespace agora::doctor
