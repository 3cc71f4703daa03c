// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/doctor/drill_command.hpp"

#include "actors/doctor/checks.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/json/json_codec.hpp"
#include "tools/agora/client/lookup.hpp"
#include "tools/agora/client/services_client.hpp"
#include "tools/agora/commands/doctor/scheduler_access.hpp"
#include "tools/agora/commands/doctor/server_survey.hpp"
#include "tools/agora/commands/replay_command.hpp"
#include "tools/agora/commands/sharing/sharing_commands.hpp"
#include "tools/agora/drill/drill_report.hpp"
#include "tools/agora/output/framework_views.hpp"
#include "tools/agora/output/short_id.hpp"
#include "tools/agora/output/table.hpp"

#include <spdlog/fmt/fmt.h>

#include <future>
#include <iostream>
#include <sstream>

namespace agora::doctor {

namespace {

using drill::Outcome;

struct drill_settings {
  std::vector<std::string> lose;
  std::string role;
  std::string guarantee;
  std::string limit;
  std::string replay;
  uint32_t without_agents = 0;
  uint32_t snapshot_bytes = 0;
};

status validate_drill_flags(const drill_settings& with) {
  if (with.role.empty() != (with.guarantee.empty() && with.limit.empty()))
    return fail(errc::invalid_config,
                "--quota ROLE goes with --guarantee, --limit or both");
  if (with.without_agents > 0 && with.replay.empty())
    return fail(errc::invalid_config, "--without-agents needs --replay");
  if (with.replay.empty() == (with.lose.empty() && with.role.empty()))
    return fail(errc::invalid_config,
                "give --lose, --quota or both; or else --replay");
  return {};
}

result<drill::Workload> read_workload(const tool_settings& tool,
                                      const session::FrameworkSummary& from) {
  constexpr int pages_limit = 1'000;
  if (from.state() != "connected")
    return fail(errc::unreachable, "it has no scheduler");
  services_client scheduler{tool, from};
  drill::Workload all;
  for (int pages = 0; pages < pages_limit; ++pages) {
    auto answer = scheduler.exchange(
      {"GET",
       "/agora/workload?after=" + percent_encode(all.next()),
       {},
       {},
       {}});
    if (!answer && code_of(answer.error()) == errc::not_found)
      return fail(errc::not_found, "its scheduler is of an older release");
    drill::Workload page;
    if (auto bad = answer ? from_json(answer->body, page) : answer.error())
      return bad;
    all.MergeFrom(page);
    if (!page.has_next())
      return all;
  }
  return fail(errc::too_large, "it lists too many apps");
}

/// @returns a line for each scheduler that could not be read.
std::vector<std::string> read_workloads(const tool_settings& tool,
                                        drill::listings& seen) {
  std::vector<std::string> unread;
  for (const auto& one : seen.frameworks.frameworks()) {
    if (!has_apps(one))
      continue;
    if (auto own = read_workload(tool, one))
      seen.workloads[one.info().id().value()] = std::move(*own);
    else
      unread.push_back("the apps of " + subject_of(one)
                       + " could not be read: " + text_of(own.error()));
  }
  return unread;
}

status read_agents_and_roles(cluster_client& leader, drill::listings& seen) {
  session::ToolRequest request;
  auto& query = *request.mutable_get_agents();
  query.set_detailed(true);
  query.set_with_holdings(true);
  // Small pages, so that launches pass between them.
  query.mutable_page()->set_limit(250);
  auto answer = leader.ask(request);
  if (!answer)
    return answer.error();
  seen.agents.Swap(answer->mutable_agents());
  request.mutable_get_roles();
  answer = leader.ask(request);
  if (!answer)
    return answer.error();
  seen.roles.Swap(answer->mutable_roles());
  return {};
}

result<session::FrameworkList> drilled_frameworks(cluster_client& leader,
                                                  const std::string& path) {
  session::ToolRequest request;
  request.mutable_get_frameworks()->set_without_usage(true);
  auto answer = leader.ask(request);
  if (!answer)
    return answer.error();
  if (path.empty())
    return answer->frameworks();
  auto tenant = find_managed(answer->frameworks(), path, "tenant");
  if (!tenant)
    return tenant.error();
  return subtree_of(answer->frameworks(), tenant->info().id().value());
}

/// @param text FIELD=VALUE, a host's name, or an agent's id or a part of it.
status add_loss(const drill::cluster_copy& cluster, const std::string& text,
                drill::scenario& what) {
  if (auto at = text.find('='); at != std::string::npos)
    return lose_agents(cluster, text.substr(0, at), text.substr(at + 1), what);
  if (auto no_host = lose_agents(cluster, "hostname", text, what); !no_host)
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

status read_scenario(const drill::cluster_copy& cluster,
                     const drill_settings& with, drill::scenario& what) {
  for (const auto& text : with.lose)
    if (auto bad = add_loss(cluster, text, what))
      return bad;
  if (with.role.empty())
    return {};
  session::SetQuota quota;
  quota.set_role(with.role);
  quota.set_keep_guarantees(with.guarantee.empty());
  quota.set_keep_limits(with.limit.empty());
  auto bad = read_quota_amounts("--guarantee", with.guarantee,
                                *quota.mutable_guarantees());
  if (!bad)
    bad = read_quota_amounts("--limit", with.limit, *quota.mutable_limits());
  return bad ? bad : change_quota(cluster, quota, what);
}

void add_server_losses(const tool_settings& tool, cluster_client& leader,
                       const drill::cluster_copy& cluster,
                       const drill::scenario& what, drill::Report& out) {
  auto servers = find_servers(tool, leader, cluster.listed.frameworks);
  if (servers)
    return judge_servers(cluster, what, *servers, out);
  auto text = "masters, schedulers and balancers could not be read: "
              + text_of(servers.error());
  // A token for one role can still drill that role's apps.
  if (code_of(servers.error()) == errc::permission_denied)
    out.add_unjudged(text);
  else
    out.add_problems(text);
}

/// What an app lacks already must not fail every drill.
bool is_harmed(const Outcome& app) {
  return app.least() < std::min(app.before(), app.wanted());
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

std::string drill_view(const drill::Report& found, bool colour) {
  table rows{{{"APP"},
              {"OWNER"},
              {"RESULT"},
              {"NOW", true},
              {"LEFT", true},
              {"THEN", true},
              {"NEW ON"},
              {"WHY"}}};
  for (const auto& app : found.apps()) {
    auto verdict = ascii_lower(Outcome::Verdict_Name(app.verdict()));
    std::ranges::replace(verdict, '_', ' ');
    const std::set<std::string> hosts{app.hosts().begin(), app.hosts().end()};
    rows.add({app.id(),
              app.owner(),
              {verdict, app.verdict() == Outcome::DOWN   ? tone::bad
                        : app.verdict() == Outcome::FINE ? tone::good
                                                         : tone::warning},
              std::to_string(app.before()),
              std::to_string(app.left()),
              (app.least() < app.most() ? fmt::format("{}-", app.least()) : "")
                + fmt::format("{}/{}", app.most(), app.wanted()),
              first_names({hosts.begin(), hosts.end()}),
              app.reason()});
  }
  auto text = fmt::format("Agents lost: {}. Apps affected: {} of {}.\n{}",
                          found.lost_agents_size(), found.apps_size(),
                          found.apps_size() + found.unaffected(),
                          rows.empty() ? "" : rows.render(colour));
  for (const auto& line : found.problems())
    text += "Problem: " + printable(line) + "\n";
  for (const auto& line : found.unjudged())
    text += "Not judged: " + printable(line) + "\n";
  return text;
}

tool_exit print_drill(const tool_settings& tool, const drill_settings& with) {
  if (auto bad = validate_drill_flags(with))
    return report(bad);
  if (!with.replay.empty())
    return replay_history(tool, with.replay, with.without_agents);
  cluster_client leader{tool.masters, tool.timeout};
  auto frameworks = drilled_frameworks(leader, tool.tenant);
  if (!frameworks)
    return report(frameworks.error());
  drill::listings seen;
  seen.frameworks = std::move(*frameworks);
  auto reading = std::async(std::launch::async, [&] {
    return read_workloads(tool, seen);
  });
  if (auto bad = read_agents_and_roles(leader, seen))
    return report(bad);
  auto unread = reading.get();
  const drill::cluster_copy cluster{seen};
  auto what = present(cluster);
  if (auto bad = read_scenario(cluster, with, what))
    return report(bad);
  auto found = run_drill(cluster, what);
  found.mutable_problems()->Add(unread.begin(), unread.end());
  auto is_of_tenant
    = !seen.frameworks.frameworks().empty()
      && std::ranges::all_of(seen.frameworks.frameworks(),
                             &session::FrameworkSummary::has_lineage);
  if (!with.lose.empty() && is_of_tenant)
    found.add_unjudged("masters, balancers and schedulers that run on the lost "
                       "machines outside of tasks");
  else if (!with.lose.empty())
    add_server_losses(tool, leader, cluster, what, found);
  if (!with.role.empty())
    found.add_unjudged("what jobs and other frameworks start under this quota");
  if (is_of_tenant)
    found.add_unjudged("this tenant's own scheduler and, with its token, the "
                       "quota of other roles");
  auto printed = tool.json()
                   ? print_json(found)
                   : print_text(drill_view(found, style_of(tool).colour));
  auto passes
    = found.problems().empty() && std::ranges::none_of(found.apps(), is_harmed);
  return passes ? printed : tool_exit::failed;
}

std::set<std::string> zones_in(const session::AgentList& list) {
  std::set<std::string> zones;
  for (const auto& one : list.agents())
    if (one.state() == "attached" && one.info().domain().has_fault_domain())
      zones.insert(one.info().domain().fault_domain().zone().name());
  return zones;
}

void examine_zone(const drill::cluster_copy& cluster, const std::string& zone,
                  Diagnosis& out) {
  auto what = present(cluster);
  if (auto bad = lose_agents(cluster, "@zone", zone, what))
    return add_unchecked(out, "zone " + zone, text_of(bad));
  auto found = run_drill(cluster, what);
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

void examine_zones(const drill::listings& read, Diagnosis& out) {
  constexpr size_t zones_limit = 16;
  const drill::cluster_copy cluster{read};
  size_t drilled = 0;
  for (const auto& zone : zones_in(read.agents))
    if (++drilled <= zones_limit)
      examine_zone(cluster, zone, out);
    else
      add_finding(out, Finding::NOTE, "zone", "zone " + zone,
                  "is not drilled, because there are too many zones",
                  "Run `agora drill --lose @zone=" + zone + "`.");
}

/// Standard input has a Snapshot, and then the body of POST /agora/drill.
tool_exit print_zones_for_master(size_t snapshot_bytes) {
  std::ostringstream input;
  input << std::cin.rdbuf();
  auto text = input.str();
  auto pages = parse_json(text.substr(std::min(snapshot_bytes, text.size())));
  if (!pages)
    return report(pages.error());
  Snapshot seen;
  if (!pages->is<json_array>()
      || !seen.ParseFromString(text.substr(0, snapshot_bytes)))
    return report(
      fail(errc::malformed_message, "expected a list of {framework, page}"));
  drill::listings read{seen.agents(), seen.roles(), seen.frameworks(), {}};
  for (const auto& one : pages->items()) {
    drill::Workload page;
    if (auto bad = from_json(to_json(one["page"]), page))
      return report(bad);
    read.workloads[one["framework"].text()].MergeFrom(page);
  }
  Diagnosis found;
  if (zones_in(read.agents).size() > 1)
    examine_zones(read, found);
  else
    add_finding(found, Finding::NOTE, "zone", "zones",
                "none is drilled, because the cluster has fewer than two",
                "An agent's `--domain` names its zone.");
  return print_text(to_json_answer(found));
}

} // namespace

void add_zone_findings(const tool_settings& tool, const Snapshot& seen,
                       const session::FrameworkList& reachable,
                       Diagnosis& out) {
  if (reachable.frameworks().empty()
      || (seen.has_agents() && zones_in(seen.agents()).size() < 2))
    return;
  cluster_client leader{tool.masters, tool.timeout};
  drill::listings read;
  read.frameworks = reachable;
  if (auto bad = read_agents_and_roles(leader, read))
    return add_unchecked(out, "zones", text_of(bad));
  if (zones_in(read.agents).size() < 2)
    return;
  for (const auto& line : read_workloads(tool, read))
    add_finding(out, Finding::NOTE, "zone", "zones", line,
                "Run `agora doctor` again once it is upgraded, and answers.");
  examine_zones(read, out);
}

void add_drill_command(command& line, const tool_settings& tool) {
  auto with = std::make_shared<drill_settings>();
  auto& cmd = line.subcommand(
    "drill", "Says what lost agents or another quota would do to the apps.");
  cmd.flags_only();
  cmd.repeated("--lose", with->lose, "AGENT|FIELD=VALUE",
               "without this agent, or all with a value such as rack=a");
  cmd.option("--quota", with->role, "with another quota for this role");
  cmd.option("--guarantee", with->guarantee,
             "its guarantee, as cpus:8, or none");
  cmd.option("--limit", with->limit, "its limit, as cpus:32, or none");
  cmd.option(
    "--replay", with->replay,
    "say how long the jobs of this period, such as 7d, would have waited");
  cmd.option("--without-agents", with->without_agents,
             "replay without so many of the largest agents");
  cmd.option("--for-master", with->snapshot_bytes,
             "internal: a master passes it, to drill for the web UI");
  cmd.on_run([&tool, with] {
    return static_cast<int>(with->snapshot_bytes > 0
                              ? print_zones_for_master(with->snapshot_bytes)
                              : print_drill(tool, *with));
  });
}

} // namespace agora::doctor
