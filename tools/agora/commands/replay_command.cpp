// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/replay_command.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/history_report/report.hpp"
#include "runtime/history_report/typed_time.hpp"
#include "runtime/resources/role_name.hpp"
#include "tools/agora-replay/history_trace.hpp"
#include "tools/agora-replay/job_replay.hpp"
#include "tools/agora/client/history_client.hpp"
#include "tools/agora/client/lookup.hpp"
#include "tools/agora/commands/app/app_commands.hpp"
#include "tools/agora/output/human.hpp"
#include "tools/agora/output/table.hpp"

#include <cmath>
#include <set>
#include <span>

namespace agora {

namespace {

constexpr uint32_t replayed_events_limit = 5'000'000;

/// What the history has of a period.
struct recorded_period {
  /// Of history::make_report(), for the times and the notes on gaps.
  json_value coverage;
  /// Those that take tasks now, the largest last.
  std::vector<history::Event> agents;
  load::job_trace trace;
  std::vector<load::task_owner> owners;
  double seconds = 0;
};

result<std::vector<history::Event>> agents_to_replay(cluster_client& cluster,
                                                     history::Query query) {
  query.set_kind(history::Query::AGENTS_AT);
  auto listed = ask_history(cluster, query);
  if (!listed)
    return listed.error();
  std::vector<history::Event> agents;
  for (const auto& one : listed->events())
    if (one.agent_state() != "unreachable" && one.maintenance().empty())
      agents.push_back(one);
  std::ranges::stable_sort(agents, {}, [](const history::Event& one) {
    return std::pair{one.resources().cpus(), one.resources().mem()};
  });
  return agents;
}

/// @param asked For the tasks at the period's start.
result<recorded_period> read_period(cluster_client& cluster,
                                    history::question asked) {
  auto& query = asked.query;
  auto since_ns = query.at_ns();
  query.set_limit(replayed_events_limit);
  auto running = ask_history(cluster, query);
  auto coverage
    = running ? history::make_report(asked, *running) : running.error();
  if (!coverage)
    return coverage.error();
  query.set_at_ns(running->now_ns());
  auto agents = agents_to_replay(cluster, query);
  if (!agents)
    return agents.error();
  query.clear_at_ns();
  query.set_kind(history::Query::EVENTS);
  query.add_kinds(history::Event::TASK);
  query.set_since_ns(since_ns + 1);
  query.set_until_ns(running->now_ns());
  load::history_trace tasks{since_ns, running->now_ns()};
  auto take = [&](history::Answer& page) {
    for (const auto& event : page.events())
      tasks.take_event(event);
    page.clear_events();
    coverage = history::make_report(asked, page);
    return coverage ? status{} : coverage.error();
  };
  if (auto failed = read_history_pages(calls_of(cluster), query, take))
    return failed;
  if (!(*coverage)["next"].text().empty())
    return fail(errc::limit_reached,
                "the period has over 5,000,000 events; replay a shorter one");
  for (const auto& last : running->events())
    tasks.take_running(last);
  auto [trace, owners] = std::move(tasks).finish();
  for (const auto& one : *agents)
    trace.agents.push_back(load::resources_of(one.resources()));
  return recorded_period{
    std::move(*coverage), std::move(*agents), std::move(trace),
    std::move(owners), static_cast<double>(running->now_ns() - since_ns) / 1e9};
}

struct wait_tally {
  size_t tasks = 0;
  size_t delayed = 0;
  size_t unplaced = 0;
  double sum = 0;
  double longest = 0;

  /// @param wait In seconds; negative if the task never started.
  void add(double wait) {
    ++tasks;
    delayed += wait > 0 ? 1 : 0;
    unplaced += wait < 0 ? 1 : 0;
    sum += std::max(wait, 0.0);
    longest = std::max(longest, wait);
  }

  json_value as_json() const {
    auto started = static_cast<double>(std::max<size_t>(tasks - unplaced, 1));
    return json_object{{"tasks", tasks},
                       {"delayed", delayed},
                       {"unplaced", unplaced},
                       {"meanWaitSeconds", sum / started},
                       {"longestWaitSeconds", longest}};
  }
};

/// @param role Only its tasks are reported; empty for all.
result<json_value> replay_period(const recorded_period& period,
                                 const std::string& role) {
  const auto& trace = period.trace;
  auto schedule = load::replay_jobs(trace);
  if (!schedule)
    return schedule.error();
  wait_tally jobs;
  size_t still_waiting = 0;
  std::map<load::task_owner, wait_tally> by_owner;
  for (size_t i = 0; i < trace.jobs.size(); ++i) {
    const auto& owner = period.owners[i];
    if (!role.empty() && !is_within_role(owner.role, role))
      continue;
    auto wait = (std::round(schedule->starts[i] * 1000)
                 - static_cast<double>(trace.jobs[i].submitted))
                / 1000;
    by_owner[owner].add(wait);
    // The trace's times are rounded down to milliseconds.
    if (wait > 0 && schedule->starts[i] + 0.001 >= period.seconds)
      ++still_waiting;
    if (!owner.is_app)
      jobs.add(wait);
  }
  json_array affected;
  for (const auto& [owner, tally] : by_owner)
    if (tally.delayed + tally.unplaced > 0)
      affected.push_back(tally.as_json()
                           .set("id", owner.id)
                           .set("role", owner.role)
                           .set("kind", owner.is_app ? "app" : "job"));
  std::ranges::stable_sort(affected, std::greater{}, [](const json_value& one) {
    return std::pair{one["unplaced"].number(),
                     one["longestWaitSeconds"].number()};
  });
  return jobs.as_json()
    .set("stillWaiting", still_waiting)
    .set("agents", trace.agents.size())
    .set("affected", std::move(affected));
}

void add_wait_row(table& rows, const std::string& name, const json_value& one) {
  auto time = [&](const char* key) {
    auto seconds = one[key].number();
    return seconds < 10
             ? human_number(seconds) + "s"
             : human_duration(std::chrono::seconds{std::lround(seconds)});
  };
  rows.add({name, to_json(one["tasks"]), to_json(one["delayed"]),
            time("meanWaitSeconds"), time("longestWaitSeconds"),
            to_json(one["unplaced"])});
}

std::string replay_view(const json_value& answer, const view_style& style) {
  constexpr size_t affected_rows_limit = 20;
  table rows{{{"WORK"},
              {"TASKS", true},
              {"DELAYED", true},
              {"MEAN WAIT", true},
              {"LONGEST", true},
              {"NEVER FIT", true}}};
  for (const auto& one : answer["replays"].items())
    add_wait_row(rows,
                 "all jobs on " + to_json(one["agents"])
                   + (one["agents"].number() > 1 ? " agents" : " agent"),
                 one);
  const auto& affected = answer["replays"].items().back()["affected"].items();
  for (size_t i = 0; i < std::min(affected.size(), affected_rows_limit); ++i) {
    const auto& one = affected[i];
    const auto& role = one["role"].text();
    add_wait_row(rows,
                 (one["kind"].text() == "app" ? "" : "  ") + one["kind"].text()
                   + " " + one["id"].text()
                   + (role == "*" ? "" : " (" + role + ")"),
                 one);
  }
  auto text = "Waits since " + answer["since"].text()
              + ", on top of the real ones:\n" + rows.render(style.colour);
  if (affected.size() > affected_rows_limit)
    text += "  and more, which --output json lists\n";
  if (const auto& left = answer["replays"].items().back()["stillWaiting"];
      left.number() > 0)
    text += "Tasks that would still wait now, perhaps longer than shown: "
            + to_json(left) + "\n";
  for (const auto& one : answer["without"].items())
    text += printable("Left out: " + one["host"].text() + " ("
                      + one["agentId"].text() + "), with "
                      + human_number(one["cpus"].number()) + " cpus and "
                      + human_mib(one["mem"].number()))
            + "\n";
  for (const auto& note : answer["notes"].items())
    text += "Note: " + printable(note.text()) + "\n";
  return text;
}

/// Replays the period on all agents, and then on fewer.
result<json_value> compare_replays(recorded_period period,
                                   const std::string& role, size_t without) {
  if (without >= period.agents.size())
    return fail(errc::invalid_config,
                "no agent would be left: the number of active ones is "
                  + std::to_string(period.agents.size()));
  auto kept = period.agents.size() - without;
  json_array replays;
  for (auto count : std::set<size_t, std::greater<>>{kept + without, kept}) {
    period.trace.agents.resize(count);
    auto figures = replay_period(period, role);
    if (!figures)
      return figures;
    replays.push_back(std::move(*figures));
  }
  json_array left_out;
  for (const auto& one : std::span{period.agents}.subspan(kept))
    left_out.emplace_back(json_object{{"agentId", one.agent_id()},
                                      {"host", one.hostname()},
                                      {"cpus", one.resources().cpus()},
                                      {"mem", one.resources().mem()}});
  return json_value{json_object{{"since", period.coverage["since"]},
                                {"until", period.coverage["until"]},
                                {"without", std::move(left_out)},
                                {"replays", std::move(replays)},
                                {"notes", period.coverage["notes"]}}};
}

} // namespace

tool_exit replay_history(const tool_settings& settings,
                         const std::string& since, uint32_t without_agents) {
  auto asked = history::read_question(
    history::Query::TASKS_AT,
    {{"at", since}, {"zone", history::local_zone_name()}},
    style_of(settings).now_ns);
  if (!asked)
    return report(
      fail(errc::invalid_config, "--replay: " + text_of(asked.error())));
  cluster_client cluster{settings.masters, settings.timeout};
  std::string role;
  if (!settings.tenant.empty()) {
    auto tenant = find_tenant(cluster, settings.tenant);
    if (!tenant)
      return report(tenant.error());
    role = tenant->lineage().declaration().role();
  }
  auto period = read_period(cluster, *asked);
  if (!period)
    return report(period.error());
  if (auto caller = own_principal(cluster); caller && !caller->role().empty()) {
    auto notes = period->coverage["notes"].items();
    notes.emplace_back("your token sees only the tasks of role "
                       + caller->role()
                       + ", so the room of all others counts as free");
    period->coverage.set("notes", std::move(notes));
  }
  auto answer = compare_replays(std::move(*period), role, without_agents);
  auto printed = show_answer(settings, answer, replay_view);
  if (answer)
    for (const auto& one :
         (*answer)["replays"].items().back()["affected"].items())
      if (one["unplaced"].number() > 0)
        return tool_exit::failed;
  return printed;
}

} // namespace agora
