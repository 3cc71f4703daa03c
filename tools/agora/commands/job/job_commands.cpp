// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/job/job_commands.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/node/command_line.hpp"
#include "tools/agora/commands/job/job_invocation.hpp"

#include <algorithm>

namespace agora {

namespace {

/// Declares commands whose arguments go to the same settings.
struct job_command_list {
  using action = tool_exit (*)(job_invocation&);

  command& parent;
  const tool_settings& tool;
  app_settings& app;
  job_settings& job;

  /// @param id What its required argument means, if it has one.
  command& add(const char* name, action run, const char* id,
               const char* help) const {
    auto& cmd = parent.subcommand(name, help);
    cmd.flags_only();
    if (id != nullptr)
      cmd.argument("ID", app.id, id);
    cmd.on_run([*this, run, id] {
      // In a URL, such an id would lead to another route.
      auto parts = split_words(app.id, "/");
      if (id != nullptr
          && (parts.empty()
              || std::ranges::count(parts, "..")
                     + std::ranges::count(parts, ".")
                   > 0))
        return static_cast<int>(
          report(fail(errc::invalid_config,
                      "ID: " + quoted_excerpt(app.id) + " is not " + id)));
      job_invocation call{tool, app, job};
      return static_cast<int>(run(call));
    });
    return cmd;
  }

  command& add_change(const char* name, action run, const char* id,
                      const char* help) const {
    auto& cmd = add(name, run, id, help);
    cmd.flag("--dry-run", app.dry_run, "check it, and change nothing");
    return cmd;
  }

  command& with_parameters(command& cmd) const {
    cmd.repeated("-p,--param", job.parameters, "NAME=VALUE",
                 "sets a parameter of the job, or of one that follows it");
    return cmd;
  }

  command& with_wait(
    command& cmd,
    const char* help
    = "wait for the run and all that follows it; exit as a failed one did")
    const {
    cmd.flag("--wait", app.wait, help);
    cmd.option("--wait-timeout", job.wait_timeout,
               "stop waiting after this long; the runs go on");
    return cmd;
  }
};

void add_backfill_commands(const job_command_list& list) {
  auto& cmd = list.add_change(
    "backfill", start_backfill, "the id of a scheduled job",
    "Runs a job, and those that follow it, for past planned times.");
  auto& flags = list.job.backfill;
  cmd.option("--from", flags.from,
             "the first day or time, in the job's zone: 2027-01-31[T02:30]");
  cmd.option("--to", flags.to, "the last day or time, which is included");
  cmd.option("--at", flags.at, "only this day or time");
  cmd.option("--parallelism", flags.parallelism, "how many times run at once");
  cmd.flag("--rerun", flags.rerun, "also the times that have succeeded");
  list.with_wait(
    list.with_parameters(cmd),
    "show its progress until it ends; exit with 1 if a time fails");
  list
    .add("backfills", list_backfills, nullptr,
         "Lists backfills, with their progress.")
    .argument("ID", list.app.id, "only those of this job", false);
}

} // namespace

result<json_value> job_invocation::change(const char* method,
                                          const std::string& path,
                                          const json_value& body) {
  auto answer = api.ask(method,
                        path + "?dryRun=" + to_json(app.dry_run)
                          + (app.force ? "&force=true" : ""),
                        body);
  if (!answer)
    return answer.error();
  return std::move(answer->body);
}

result<json_value> job_invocation::start(const std::string& path,
                                         const json_value& body,
                                         const char* listing) {
  api.repeat_under_key();
  auto started = change("POST", path, body);
  if (!started && code_of(started.error()) == errc::unreachable)
    return fail(errc::unreachable, text_of(started.error())
                                     + "; check `agora job " + listing
                                     + "` before you try again");
  return started;
}

result<json_value> job_invocation::parameters() const {
  json_value values = json_object{};
  for (const auto& one : job.parameters) {
    auto equals = one.find('=');
    if (equals == std::string::npos || !values[one.substr(0, equals)].is_null())
      return fail(errc::invalid_config,
                  "--param: expected NAME=VALUE, each name once, not "
                    + quoted_excerpt(one));
    values.set(one.substr(0, equals), one.substr(equals + 1));
  }
  return values;
}

result<json_value> job_invocation::find_backfill() {
  if (app.id.find('/') == std::string::npos)
    return api.get("/agora/backfills" + app.path());
  return fail(errc::not_found,
              "there is no backfill " + quoted_excerpt(app.id));
}

result<json_value> job_invocation::find_run_or_job() {
  if (app.id.find('/') != std::string::npos)
    return api.get("/agora/jobs" + app.path());
  for (const auto* route : {"/agora/runs", "/agora/jobs"})
    if (auto found = api.get(route + app.path());
        found || code_of(found.error()) != errc::not_found)
      return found;
  return fail(errc::not_found,
              "there is no run or job " + quoted_excerpt(app.id));
}

result<json_value> job_invocation::find_workflow() {
  if (app.id.find('/') == std::string::npos)
    if (auto found = api.get("/agora/runs" + app.path() + "/workflow");
        found || code_of(found.error()) != errc::not_found)
      return found;
  return fail(errc::not_found, "there is no run " + quoted_excerpt(app.id));
}

tool_exit job_invocation::print_change(const json_value& answer,
                                       const std::string& subject,
                                       const char* outcome) const {
  return tool.json() ? print_json(answer)
                     : print_text(printable(subject)
                                  + (app.dry_run ? " would be " : " is ")
                                  + outcome + "\n");
}

std::string route_of_run(const json_value& run) {
  return "/agora/runs/" + percent_encode(run["id"].text());
}

bool is_passing_failure(const status& why) {
  return code_of(why) == errc::unreachable || code_of(why) == errc::timeout;
}

void add_job_commands(command& line, command& explain,
                      const tool_settings& tool, app_settings& app,
                      job_settings& job) {
  const auto* a_job = "the id of a job, such as /etl/load";
  const auto* either = "the id of a run or of a job";
  const auto* any = "the id of a run, a backfill or a job";
  const job_command_list list{
    line.subcommand("job", "Deploys, runs and inspects jobs."), tool, app, job};
  list
    .add_change("deploy", deploy_jobs, nullptr,
                "Creates or replaces jobs, all or none.")
    .argument("FILE", app.file,
              "their definitions in JSON or YAML; - for standard input");
  list.add("list", list_jobs, nullptr, "Lists the jobs, with their next times.")
    .argument("PREFIX", app.id, "only those whose ids begin so", false);
  list.add("show", show_job, any,
           "Shows a job, a backfill, or a run with its whole workflow.");
  list.with_parameters(list.with_wait(list.add_change(
    "run", run_job, a_job, "Runs a job now, and then those that follow it.")));
  add_backfill_commands(list);
  auto& runs
    = list.add("runs", list_runs, nullptr, "Lists runs, newest first.");
  runs.argument("ID", app.id, "only those of this job or folder", false);
  runs.flag("--active", job.active, "only those that have not ended");
  runs.option("--limit", job.limit, "at most so many");
  auto& logs = list.add("logs", show_job_logs, either,
                        "Copies what a run, or a job's latest, has written.");
  logs.flag("-f,--follow", app.follow, "go on until the run ends");
  logs.flag("--stderr", app.standard_error, "its standard error");
  add_line_flags(logs, job.lines);
  logs.option("--index", job.index, "only this index of an array");
  list.with_wait(
    list.add_change("retry", retry_run, "the id of a run",
                    "Repeats what failed in a run, and what follows it."));
  list.add_change(
    "stop", stop_runs, any,
    "Stops a run's workflow, a backfill, or a job's runs and backfills.");
  list.add_change("suspend", suspend_job, a_job,
                  "Lets only `job run` start a job.");
  list.add_change("resume", resume_job, a_job, "Ends a job's suspension.");
  list
    .add_change("remove", remove_job, a_job,
                "Deletes a job and the records of its runs.")
    .flag("--force", app.force, "kill its active runs");
  job_command_list{explain, tool, app, job}.add(
    "job", explain_job, a_job, "Says what a job waits for, or why it failed.");
}

} // namespace agora
