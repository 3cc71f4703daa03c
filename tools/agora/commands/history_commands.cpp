// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/history_commands.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/history_report/report.hpp"
#include "runtime/history_report/typed_time.hpp"
#include "runtime/resources/role_name.hpp"
#include "tools/agora/client/history_client.hpp"
#include "tools/agora/client/history_filters.hpp"
#include "tools/agora/client/lookup.hpp"
#include "tools/agora/client/observer.hpp"
#include "tools/agora/client/task_lookup.hpp"
#include "tools/agora/commands/app/app_commands.hpp"
#include "tools/agora/output/report_view.hpp"

#include <cstdio>
#include <unistd.h>

namespace agora {

namespace {

/// As many as a cluster can have tasks.
constexpr uint32_t history_rows_limit = 2'000'000;

/// How many events are searched for decisions and failures.
constexpr uint32_t history_search_limit = 50'000;

bool is_routine_event(const history::Event& event) {
  const auto& action = event.action();
  if (event.kind() != history::Event::TASK)
    return action == "run_waiting" || action == "run_running";
  if (!action.empty())
    return action != "unhealthy";
  if (event.state() == v1::TASK_KILLED)
    return event.kill_cause() == session::KillCause::FRAMEWORK;
  return event.state() == v1::TASK_STARTING || event.state() == v1::TASK_RUNNING
         || event.state() == v1::TASK_KILLING
         || event.state() == v1::TASK_FINISHED;
}

/// Expands what the cluster still knows by a name or a part of an id. Anything
/// else may be the whole id of something that only the history has.
/// @returns the role of --tenant; empty without one.
result<std::string> resolve_history_names(const tool_settings& settings,
                                          cluster_client& cluster,
                                          history::Query& query) {
  if (query.has_framework_id()) {
    auto found = find_framework(cluster, query.framework_id(), settings.tenant);
    if (found)
      query.set_framework_id(found->info().id().value());
    else if (code_of(found.error()) != errc::not_found)
      return found.error();
  }
  if (query.has_task_id()) {
    auto found = find_named_tasks(cluster, settings.tenant, query.task_id());
    if (found && !found->tasks.empty() && found->by == name_match::name) {
      const auto& id = found->tasks.back().task_id().value();
      auto origin = origin_of_task(id);
      auto& path = origin.of == task_origin::kind::job ? *query.mutable_job()
                                                       : *query.mutable_app();
      path = path.empty() ? origin.path : path;
      if (path == query.task_id() || path == "/" + query.task_id())
        query.clear_task_id();
      else if (origin.short_name == query.task_id())
        query.set_task_id(id);
    }
  }
  // A host name such as "db" must not pass for the beginning of an id.
  if (query.agent().find('S') != std::string::npos)
    if (auto found = find_agent(cluster, query.agent()))
      query.set_agent(found->info().id().value());
  if (settings.tenant.empty() || query.kind() == history::Query::AGENTS_AT)
    return std::string{};
  auto tenant = find_tenant(cluster, settings.tenant);
  if (!tenant)
    return tenant.error();
  const auto& role = tenant->lineage().declaration().role();
  if (!query.has_role())
    query.set_role(role);
  if (!is_within_role(query.role(), role))
    return fail(errc::invalid_config,
                "--role is not within the tenant's, " + role);
  return role;
}

/// Prints the pages as they arrive.
/// @param scope As for review_history_filters().
/// @param is_brief Leaves out routine events, which do not count for the limit.
status print_history_pages(cluster_client& cluster,
                           const history::question& asked,
                           const std::string& scope, bool is_brief,
                           report_printer& printer) {
  auto query = asked.query;
  auto is_group = false;
  int64_t room = query.limit();
  if (is_brief)
    query.set_limit(std::max(query.limit(), history_search_limit));
  auto take = [&](history::Answer& page) -> status {
    if (is_brief) {
      auto& events = *page.mutable_events();
      auto is_left_out = [&](const history::Event& event) {
        return is_routine_event(event) || --room < 0;
      };
      events.erase(std::remove_if(events.begin(), events.end(), is_left_out),
                   events.end());
      if (room < 0)
        page.clear_next();
    }
    auto made = history::make_report(asked, page);
    if (!made)
      return made.error();
    if (!is_group && printer.last_page().is_null()
        && (*made)["rows"].items().empty()) {
      auto has_changed = review_history_filters(cluster, query, scope);
      if (!has_changed)
        return has_changed.error();
      is_group = *has_changed;
      if (is_group)
        return {};
    }
    return write_output(printer.add(std::move(*made)));
  };
  auto failed = read_history_pages(calls_of(cluster), query, take);
  if (!failed && is_group)
    failed = read_history_pages(calls_of(cluster), query, take);
  failed = failed ? failed : write_output(printer.finish());
  if (!failed && is_brief)
    std::fprintf(stderr, "agora: --all adds routine events%s\n",
                 room < 0 ? ", and --limit older ones" : "");
  return failed;
}

void print_history_notes(const json_value& answer) {
  std::fflush(stdout);
  for (const auto& note : answer["notes"].items())
    std::fprintf(stderr, "agora: %s\n", printable(note.text()).c_str());
  if (const auto& next = answer["next"].text(); !next.empty())
    std::fprintf(stderr,
                 "agora: there is more; raise --limit, or add --after %s\n",
                 printable(next).c_str());
}

std::shared_ptr<history_flags> add_report_flags(command& cmd) {
  auto flags = std::make_shared<history_flags>();
  cmd.flags_only();
  cmd.option("--zone", flags->words["zone"],
             "time zone, such as Europe/Berlin; by default this machine's");
  cmd.flag("--csv", flags->csv, "print the history's answer as CSV");
  return flags;
}

/// @returns the targets for further flags, which live as long as `cmd`.
history::question_words& add_period_flags(command& cmd,
                                          const tool_settings& settings,
                                          history::Query::Kind kind) {
  auto flags = add_report_flags(cmd);
  auto& words = flags->words;
  if (kind == history::Query::EVENTS)
    cmd.flag("-a,--all", flags->all, "on a terminal, also routine events");
  cmd.option("--since", words["since"],
             "such as 12h, 'yesterday 03:00' or '2027-01-05 03:10'");
  cmd.option("--until", words["until"], "likewise; by default now");
  for (const std::string name : {"app", "job"})
    cmd.option("--" + name, words[name],
               "only of this " + name + ", or of those in this group");
  cmd.option("--framework", words["framework"], "only of this framework");
  cmd.option("--role", words["role"], "only of this role and those below it");
  cmd.on_run([&settings, kind, flags] {
    return static_cast<int>(show_history(settings, kind, *flags));
  });
  return words;
}

} // namespace

bool history_flags::is_used() const {
  return csv || std::ranges::any_of(words, [](const auto& word) {
           return !word.second.empty();
         });
}

tool_exit show_history(const tool_settings& settings, history::Query::Kind kind,
                       history_flags flags) {
  if (flags.csv && settings.json())
    return report(fail(errc::invalid_config, "choose --csv or --output json"));
  if (flags.words["zone"].empty())
    flags.words["zone"] = history::local_zone_name();
  auto style = style_of(settings);
  auto asked = history::read_question(kind, flags.words, style.now_ns);
  if (!asked)
    return report(fail(errc::invalid_config, text_of(asked.error())));
  if (!asked->query.has_limit() || asked->query.limit() > history_rows_limit)
    asked->query.set_limit(history_rows_limit);
  auto cluster = observer(settings);
  auto scope = resolve_history_names(settings, cluster, asked->query);
  if (!scope)
    return report(scope.error());
  using format = report_printer::format;
  auto for_programs = flags.csv ? format::csv : format::json;
  report_printer printer{
    *asked, flags.csv || settings.json() ? for_programs : format::table,
    style.colour};
  auto is_brief = kind == history::Query::EVENTS && !flags.all && !flags.csv
                  && !settings.json() && asked->query.kinds().empty()
                  && !asked->query.has_task_id()
                  && ::isatty(STDOUT_FILENO) == 1;
  if (auto failed
      = print_history_pages(cluster, *asked, *scope, is_brief, printer))
    return report(failed);
  if (!settings.json())
    print_history_notes(printer.last_page());
  return observed(cluster, tool_exit::ok);
}

std::shared_ptr<history_flags> add_past_flags(command& list) {
  auto flags = add_report_flags(list);
  list.option("--at", flags->words["at"],
              "as they were then: 2h, 'yesterday 03:00' or '2027-01-05 03:10'");
  return flags;
}

void add_history_commands(command& line, const tool_settings& settings) {
  auto& events = line.subcommand("history", "Lists what has happened.");
  auto& words = add_period_flags(events, settings, history::Query::EVENTS);
  events.option("--task", words["task"], "only of this task: its id or name");
  events.option("--agent", words["agent"], "only of this agent or host name");
  events.option("--kind", words["kind"],
                "only these, with commas: task, agent, framework, cluster, "
                "operator, recorded");
  words["limit"] = "100";
  events.option("--limit", words["limit"], "how many of the newest events");
  events.option("--after", words["after"], "continue an earlier answer");

  auto& usage = line.subcommand(
    "usage", "Sums the cpu, memory and GPU hours allocated, and their use.");
  auto& by = add_period_flags(usage, settings, history::Query::USAGE)["by"];
  by = "role";
  usage.choice("--by", by, {"role", "framework", "app"},
               "what a row stands for; app includes jobs");
}

} // namespace agora
