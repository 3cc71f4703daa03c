// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/doctor/runtime_command.hpp"

#include "actors/doctor/checks.hpp"
#include "tools/agora/client/runtime_client.hpp"
#include "tools/agora/output/table.hpp"

#include <spdlog/fmt/fmt.h>

namespace agora::doctor {

namespace {

std::string turn_text(int64_t ns) {
  auto ms = static_cast<double>(ns) / 1e6;
  return ms >= 10'000 ? fmt::format("{:.0f} s", ms / 1000)
                      : fmt::format("{:.{}f} ms", ms, ms < 10 ? 1 : 0);
}

std::string rate_text(double per_second) {
  return fmt::format("{:.{}f}", per_second, per_second < 10 ? 1 : 0);
}

std::string busy_text(double busy) {
  return fmt::format("{:.0f} %", 100 * busy);
}

table_cell actor_remark(const ActorLoad& actor) {
  if (actor.has_stuck_ns())
    return {"stuck for " + turn_text(actor.stuck_ns()), tone::bad};
  if (actor.has_awaited_lane())
    return fmt::format("waits {} for a job of the lane \"{}\"",
                       turn_text(actor.awaited_ns()), actor.awaited_lane());
  return {};
}

/// With its address, if the list has another node of its name.
std::string node_label(const RuntimeList& list, const NodeRuntime& node) {
  return std::ranges::count(list.nodes(), node.node(), &NodeRuntime::node) > 1
           ? node.node() + " " + node.address()
           : node.node();
}

std::string runtime_view(const RuntimeList& list, bool colour) {
  table actors{{{"NODE"},
                {"ACTOR"},
                {"WAITING", true},
                {"MESSAGES/S", true},
                {"BUSY", true},
                {"LONGEST TURN", true},
                {""}}};
  table lanes{{{"NODE"},
               {"LANE"},
               {"WAITING", true},
               {"RUNNING", true},
               {"JOBS/S", true},
               {"BUSY", true},
               {"LONGEST JOB", true},
               {"REFUSED", true}}};
  for (const auto& node : list.nodes()) {
    auto label = node_label(list, node);
    for (const auto& actor : node.actors())
      actors.add({label, actor.name(), std::to_string(actor.waiting()),
                  rate_text(actor.messages_per_second()),
                  busy_text(actor.busy()), turn_text(actor.longest_turn_ns()),
                  actor_remark(actor)});
    if (node.has_problem())
      actors.add({label, "", "", "", "", "", {node.problem(), tone::warning}});
    for (const auto& lane : node.lanes())
      lanes.add({label, lane.name(), std::to_string(lane.waiting()),
                 std::to_string(lane.running()),
                 rate_text(lane.jobs_per_second()), busy_text(lane.busy()),
                 turn_text(lane.longest_job_ns()),
                 std::to_string(lane.refused())});
  }
  return actors.render(colour)
         + (lanes.empty() ? "" : "\n" + lanes.render(colour));
}

tool_exit show_runtime(const tool_settings& tool, const std::string& address) {
  auto list = read_runtimes(tool, address.empty() ? tool.tenant : address);
  if (!list)
    return report(list.error());
  auto printed = tool.json()
                   ? print_json(*list)
                   : print_text(runtime_view(*list, style_of(tool).colour));
  return std::ranges::any_of(list->nodes(), &NodeRuntime::has_problem)
           ? tool_exit::failed
           : printed;
}

} // namespace

void add_runtime_command(command& line, const tool_settings& tool) {
  auto address = std::make_shared<std::string>();
  auto& cmd = line.subcommand(
    "runtime", "Shows the actors and lanes of the masters, or of other nodes.");
  cmd.argument("ADDRESS", *address,
               "a host, an agent's id, a framework's name, or a node's URL",
               false);
  cmd.on_run([&tool, address] {
    return static_cast<int>(show_runtime(tool, *address));
  });
}

void examine_silent_nodes(const tool_settings& tool, const Snapshot& seen,
                          Diagnosis& out) {
  if (seen.is_old()) {
    for (const auto& master : tool.masters)
      if (auto own = read_own_runtime(master))
        add_stuck_actors(out, "master at " + to_string(master), own->actors());
    return;
  }
  // Each may cost a timeout, and a partition silences many.
  int agents_limit = 3;
  for (const auto& agent : seen.agents().agents()) {
    const auto& id = agent.info().id().value();
    auto report = seen.reports().agents().find(id);
    if (report == seen.reports().agents().end() || report->second.has_clock_ns()
        || agents_limit-- <= 0)
      continue;
    if (auto list = read_runtimes(tool, id))
      for (const auto& node : list->nodes())
        if (node.node() == "agent")
          add_stuck_actors(out, subject_of(agent), node.actors());
  }
}

} // namespace agora::doctor
