// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/doctor/drill_command.hpp"

#include "actors/doctor/findings.hpp"
#include "actors/planning/drill/drill_judge.hpp"
#include "actors/planning/drill/drill_survey.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "tools/agora/client/planning_access.hpp"
#include "tools/agora/client/planning_client.hpp"
#include "tools/agora/commands/replay_command.hpp"
#include "tools/agora/commands/sharing/sharing_commands.hpp"
#include "tools/agora/output/table.hpp"

#include <spdlog/fmt/fmt.h>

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

result<planning::DrillRequest> drill_request(const tool_settings& tool,
                                             const drill_settings& with) {
  planning::DrillRequest asked;
  asked.mutable_lose()->Add(with.lose.begin(), with.lose.end());
  asked.set_tenant(tool.tenant);
  if (with.role.empty())
    return asked;
  auto& quota = *asked.mutable_quota();
  quota.set_role(with.role);
  quota.set_keep_guarantees(with.guarantee.empty());
  quota.set_keep_limits(with.limit.empty());
  auto bad = read_quota_amounts("--guarantee", with.guarantee,
                                *quota.mutable_guarantees());
  if (!bad)
    bad = read_quota_amounts("--limit", with.limit, *quota.mutable_limits());
  if (bad)
    return bad;
  return asked;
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
              planning::first_names({hosts.begin(), hosts.end()}),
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

/// The leader limits a drill's time and memory, and runs one at a time. The
/// largest clusters need a drill most, so such a one runs here.
result<drill::Report> run_drill(const tool_settings& tool,
                                cluster_client& leader,
                                const planning::DrillRequest& asked) {
  drill::Report found;
  auto bad = plan_at_leader(tool, leader, {"drill", asked}, found);
  if (!bad)
    return found;
  if (code_of(bad) != errc::limit_reached && code_of(bad) != errc::timeout)
    return bad;
  auto input = survey_drill(access_of(tool, leader), asked);
  return input ? judge_drill(std::move(*input)) : input.error();
}

tool_exit print_drill(const tool_settings& tool, const drill_settings& with) {
  if (auto bad = validate_drill_flags(with))
    return report(bad);
  if (!with.replay.empty())
    return replay_history(tool, with.replay, with.without_agents);
  cluster_client leader{tool.masters, tool.timeout};
  auto asked = drill_request(tool, with);
  if (!asked)
    return report(asked.error());
  auto found = run_drill(tool, leader, *asked);
  if (!found)
    return report(found.error());
  auto printed = tool.json()
                   ? print_json(*found)
                   : print_text(drill_view(*found, style_of(tool).colour));
  return found->passes() ? printed : tool_exit::failed;
}

} // namespace

void add_zone_findings(const tool_settings& tool, const Snapshot& seen,
                       const session::FrameworkList& reachable,
                       Diagnosis& out) {
  if (reachable.frameworks().empty()
      || (seen.has_agents() && planning::zones_in(seen.agents()).size() < 2))
    return;
  cluster_client leader{tool.masters, tool.timeout};
  auto input = survey_zones(access_of(tool, leader), reachable);
  if (!input)
    add_unchecked(out, "zones", text_of(input.error()));
  else if (planning::zones_in(input->agents()).size() > 1)
    out.MergeFrom(judge_zones(std::move(*input)));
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
  cmd.on_run([&tool, with] {
    return static_cast<int>(print_drill(tool, *with));
  });
}

} // namespace agora::doctor
