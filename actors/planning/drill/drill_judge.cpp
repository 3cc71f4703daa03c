// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/planning/drill/drill_judge.hpp"

#include "actors/doctor/findings.hpp"
#include "actors/planning/agent_fit.hpp"
#include "actors/planning/drill/drill_report.hpp"
#include "actors/planning/drill/server_losses.hpp"
#include "runtime/base/short_id.hpp"
#include "runtime/base/words.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>

namespace agora::planning {

namespace {

using doctor::Diagnosis;
using doctor::Finding;
using drill::Outcome;

drill::listings take_listings(DrillInput& input) {
  drill::listings seen{std::move(*input.mutable_agents()),
                       std::move(*input.mutable_roles()),
                       std::move(*input.mutable_frameworks()),
                       {}};
  for (auto& [framework, own] : *input.mutable_workloads())
    seen.workloads[framework] = std::move(own);
  return seen;
}

drill::server_hosts server_hosts_in(const DrillInput::Servers& read) {
  drill::server_hosts servers{
    {read.masters().begin(), read.masters().end()}, read.voters(), {}, {}};
  for (const auto& [name, at] : read.schedulers())
    servers.schedulers[name].assign(at.hosts().begin(), at.hosts().end());
  for (const auto& [name, at] : read.balancers())
    servers.balancers[name].assign(at.hosts().begin(), at.hosts().end());
  return servers;
}

/// @param text FIELD=VALUE, a host's name, or an agent's id or a part of it.
status add_loss(const drill::cluster_copy& cluster, const std::string& text,
                drill::scenario& what) {
  if (auto at = text.find('='); at != std::string::npos)
    return lose_agents(cluster, text.substr(0, at), text.substr(at + 1), what);
  auto is_machine = false;
  for (size_t i = 0; i < cluster.agents.size(); ++i)
    if (drill::is_on_machine(*cluster.agents[i].listed, text))
      what.is_lost[i] = is_machine = true;
  if (is_machine)
    return {};
  std::vector<std::string> ids;
  ids.reserve(cluster.agents.size());
  for (const auto& agent : cluster.agents)
    ids.push_back(agent.place.agent_id().value());
  auto found = find_id(text, ids, "agent");
  if (!found)
    return found.error();
  what.is_lost[*found] = true;
  return {};
}

/// What an app lacks already must not fail every drill.
bool is_harmed(const Outcome& app) {
  return app.least() < std::min(app.before(), app.wanted());
}

/// @param of_servers The severity of a loss of masters, schedulers or
/// balancers.
void examine_zone(const drill::cluster_copy& cluster, const std::string& zone,
                  const drill::server_hosts& servers,
                  Finding::Severity of_servers, std::set<std::string>& unjudged,
                  Diagnosis& out) {
  auto what = present(cluster);
  if (auto bad = lose_agents(cluster, "@zone", zone, what))
    return add_unchecked(out, "zone " + zone, text_of(bad));
  auto found = run_drill(cluster, what);
  drill::Report losses;
  judge_servers(cluster, what, servers, losses);
  unjudged.insert(losses.unjudged().begin(), losses.unjudged().end());
  // A channel follows one finding for each subject.
  if (const auto& all = losses.problems(); !all.empty())
    add_finding(out, of_servers, "zone", "servers of zone " + zone,
                "if it fails, " + join_words({all.begin(), all.end()}, "; "),
                "Spread the servers evenly over at least three zones.");
  std::map<bool, std::vector<std::string>> harmed;
  for (const auto& app : found.apps())
    if (is_harmed(app))
      harmed[app.waits()].push_back(
        app.id()
        + (cluster.listed.workloads.size() > 1 ? " of " + app.owner() : ""));
  for (const auto& [waits, names] : harmed)
    add_finding(
      out, waits ? Finding::NOTE : Finding::WARNING, "zone", "zone " + zone,
      fmt::format("if it fails, instances of {} {}", first_names(names),
                  waits ? "wait for its return" : "may fit nowhere"),
      "`agora drill --lose @zone=" + zone + "` says why.");
}

void examine_zones(DrillInput& input, Diagnosis& out) {
  constexpr size_t zones_limit = 16;
  const auto read = take_listings(input);
  const auto servers = server_hosts_in(input.servers());
  std::set<std::string> unjudged{input.unjudged().begin(),
                                 input.unjudged().end()};
  const drill::cluster_copy cluster{read};
  size_t drilled = 0;
  auto zones = zones_in(read.agents);
  // Of two zones, one always has the masters' quorum.
  auto of_servers = zones.size() > 2 ? Finding::WARNING : Finding::NOTE;
  for (const auto& zone : zones)
    if (++drilled <= zones_limit)
      examine_zone(cluster, zone, servers, of_servers, unjudged, out);
    else
      add_finding(out, Finding::NOTE, "zone", "zone " + zone,
                  "is not drilled, because there are too many zones",
                  "Run `agora drill --lose @zone=" + zone + "`.");
  for (const auto& line : unjudged)
    add_finding(out, Finding::NOTE, "zone", "zones", "not judged: " + line,
                "Check yourself that no zone has most of the servers.");
}

} // namespace

result<drill::Report> judge_drill(DrillInput input) {
  auto seen = take_listings(input);
  const drill::cluster_copy cluster{seen};
  auto what = present(cluster);
  for (const auto& text : input.request().lose())
    if (auto bad = add_loss(cluster, text, what))
      return bad;
  if (input.request().has_quota())
    if (auto bad = change_quota(cluster, input.request().quota(), what))
      return bad;
  auto found = run_drill(cluster, what);
  found.mutable_problems()->MergeFrom(input.problems());
  if (input.has_servers())
    judge_servers(cluster, what, server_hosts_in(input.servers()), found);
  found.mutable_unjudged()->MergeFrom(input.unjudged());
  found.set_passes(found.problems().empty()
                   && std::ranges::none_of(found.apps(), is_harmed));
  return found;
}

Diagnosis judge_zones(DrillInput input) {
  Diagnosis found;
  for (const auto& line : input.problems())
    add_finding(found, Finding::NOTE, "zone", "zones", line,
                "Run `agora doctor` again once it answers.");
  if (zones_in(input.agents()).size() > 1)
    examine_zones(input, found);
  else
    add_finding(found, Finding::NOTE, "zone", "zones",
                "none is drilled, because the cluster has fewer than two",
                "An agent's `--domain` names its zone.");
  return found;
}

std::set<std::string> zones_in(const session::AgentList& list) {
  std::set<std::string> zones;
  for (const auto& one : list.agents())
    if (one.state() == "attached" && one.info().domain().has_fault_domain())
      zones.insert(one.info().domain().fault_domain().zone().name());
  return zones;
}

std::string first_names(std::vector<std::string> names) {
  constexpr size_t shown_limit = 3;
  auto count = names.size();
  names.resize(std::min(count, shown_limit));
  return join_words(names, ", ")
         + (count > shown_limit
              ? fmt::format(" and {} more", count - shown_limit)
              : "");
}

} // namespace agora::planning
