// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "tools/agora/commands/job/job_invocation.hpp"
#include "tools/agora/output/progress_printer.hpp"
#include "tools/agora/output/work/job_views.hpp"
#include "tools/agora/output/work/service_views.hpp"

#include <algorithm>
#include <cstdio>
#include <set>
#include <thread>

namespace agora {

namespace {

using namespace std::chrono_literals;

/// @returns null if none is in that state.
json_value last_waiting_run(const json_value& workflow) {
  const auto& runs = workflow["runs"].items();
  for (auto run = runs.rbegin(); run != runs.rend(); ++run)
    if ((*run)["state"].text() == "WAITING")
      return *run;
  return {};
}

tool_exit report_workflow(job_invocation& call, const json_value& workflow) {
  constexpr int exit_code_limit = 255;
  auto printed = show_answer(call.tool, workflow, workflow_view);
  if (workflow["state"].text() == "SUCCEEDED")
    return printed;
  if (workflow["state"].text() == "RUNNING")
    return report(fail(errc::timeout, "the runs go on after --wait-timeout"));
  const auto& culprit = workflow["culprit"];
  auto text
    = "the workflow has not succeeded"
      + (workflow["reason"].is_null() ? "" : ": " + workflow["reason"].text());
  if (culprit["state"].text() != "FAILED")
    return report(fail(errc::conflict, text));
  print_job_explanation(call, culprit);
  report(fail(errc::conflict, text + "; `agora job retry "
                                + culprit["run"].text()
                                + "` goes on from there"));
  auto code = culprit["exitCode"].number();
  return code >= 1 && code <= exit_code_limit
           ? static_cast<tool_exit>(static_cast<int>(code))
           : tool_exit::failed;
}

tool_exit start_and_follow(job_invocation& call, const std::string& path,
                           const json_value& body = {}) {
  auto run = call.start(path, body, "runs");
  if (!run)
    return report(run.error());
  if (call.app.dry_run)
    return call.print_change(*run, call.app.id, "started");
  auto name = "run " + (*run)["id"].text();
  if (!call.app.wait)
    return call.print_change(*run, name, "accepted");
  std::fprintf(stderr, "waiting for %s\n", printable(name).c_str());
  auto workflow = await_workflow(call, *run);
  if (workflow)
    return report_workflow(call, *workflow);
  if (code_of(workflow.error()) == errc::not_found)
    return report(fail(
      errc::conflict,
      name
        + " has no verdict: its job was removed, or it has left the history"));
  return report(workflow.error());
}

/// A run that cannot be killed does not save the others.
tool_exit kill_runs_of_job(job_invocation& call) {
  auto found = call.api.get_pages(
    "/agora/runs?active=true&job=" + call.app.path() + "&", "runs");
  if (!found)
    return report(found.error());
  auto worst = tool_exit::ok;
  auto runs = (*found)["runs"].items();
  for (auto& run : runs) {
    auto id = run["id"].text();
    auto killed = call.change("POST", route_of_run(run) + "/kill");
    if (!killed && is_passing_failure(killed.error()))
      return report(killed.error());
    if (killed)
      run = *killed;
    if (!killed)
      worst = report(killed.error());
    else if (run["state"].text() == "SUCCEEDED")
      worst = report(fail(
        errc::conflict,
        join_words({"run", id,
                    "succeeded before it could be stopped; `agora job stop",
                    id + "` stops what follows it"})));
    else if (!call.tool.json())
      call.print_change({}, "run " + id,
                        call.app.dry_run ? "stopped" : "being stopped");
  }
  return std::max(worst,
                  call.tool.json()
                    ? print_json(json_object{{"runs", runs}})
                    : print_text(runs.empty() ? "no active runs\n" : ""));
}

tool_exit stop_workflow(job_invocation& call, const json_value& before) {
  auto name = "workflow " + before["id"].text();
  if (before["state"].text() != "RUNNING")
    return call.tool.json()
             ? print_json(json_object{{"runs", json_array{}}})
             : print_text("no active runs: " + printable(name) + " has already "
                          + ascii_lower(before["state"].text()) + "\n");
  auto after = call.change("POST", route_of_run(before) + "/workflow/kill");
  if (!after)
    return report(after.error());
  if ((*after)["state"].text() == "SUCCEEDED")
    return report(
      fail(errc::conflict, name + " succeeded before it could be stopped"));
  auto runs = (*after)["runs"].items();
  std::erase_if(runs, [](const json_value& run) {
    return !run["endedAt"].is_null() && run["cause"].text() != "REQUESTED";
  });
  return call.print_change(json_object{{"runs", runs}}, name,
                           call.app.dry_run ? "stopped" : "being stopped");
}

} // namespace

void print_job_explanation(job_invocation& call, const json_value& run) {
  if (auto why
      = explanation_of(call.api, call.tool, percent_encode(run["job"].text()),
                       "/agora/job-explain"))
    std::fputs(explanation_view(*why, {}).c_str(), stderr);
}

result<json_value> await_workflow(job_invocation& call, const json_value& run) {
  using clock = std::chrono::steady_clock;
  constexpr auto explain_after = 3s;
  auto deadline = clock::now() + call.job.wait_timeout;
  progress_printer progress;
  std::set<std::string> explained{""};
  std::string waiting_id;
  clock::time_point waiting_since;
  for (auto pause = 10ms;; pause = std::min(pause * 3 / 2, 500ms)) {
    auto seen = call.api.get(route_of_run(run) + "/workflow");
    auto is_over = seen ? (*seen)["state"].text() != "RUNNING"
                        : !is_passing_failure(seen.error());
    if (is_over || clock::now() >= deadline)
      return seen;
    // A run that fits nowhere would otherwise look slow until the timeout.
    auto waiting = seen ? last_waiting_run(*seen) : json_value{};
    if (waiting_id != waiting["id"].text()) {
      waiting_id = waiting["id"].text();
      waiting_since = clock::now();
    } else if (clock::now() - waiting_since >= explain_after
               && explained.insert(waiting_id).second) {
      progress.clear();
      print_job_explanation(call, waiting);
    }
    progress.show(seen ? workflow_progress(*seen)
                       : "waiting for the job scheduler");
    std::this_thread::sleep_for(pause);
  }
}

tool_exit run_job(job_invocation& call) {
  auto parameters = call.parameters();
  if (!parameters)
    return report(parameters.error());
  return start_and_follow(
    call, "/agora/runs",
    json_object{{"job", call.app.id}, {"parameters", *parameters}});
}

tool_exit retry_run(job_invocation& call) {
  if (call.app.id.find('/') != std::string::npos)
    return report(fail(errc::invalid_config, "ID: give a run; `agora job runs "
                                               + call.app.id + "` lists them"));
  return start_and_follow(call, "/agora/runs" + call.app.path() + "/retry");
}

tool_exit stop_runs(job_invocation& call) {
  call.api.repeat_changes();
  auto workflow = call.find_workflow();
  if (workflow)
    return stop_workflow(call, *workflow);
  if (code_of(workflow.error()) != errc::not_found)
    return report(workflow.error());
  auto job = call.find_run_or_job();
  if (!job && code_of(job.error()) == errc::not_found)
    if (auto backfill = call.find_backfill())
      return stop_backfill(call, *backfill);
  if (!job)
    return report(job.error());
  // A backfill would replace each killed run with that of its next time.
  if (auto failed = stop_backfills_of_job(call))
    return report(failed);
  // The user may mean the workflow that this job has started.
  if (const auto& last = (*job)["lastRun"]; !last["endedAt"].is_null())
    if (auto rest = call.api.get(route_of_run(last) + "/workflow");
        rest && (*rest)["state"].text() == "RUNNING")
      std::fprintf(stderr,
                   "agora: warning: the later steps of its last run go on; "
                   "`agora job stop %s` stops them\n",
                   printable(last["id"].text()).c_str());
  return kill_runs_of_job(call);
}

} // namespace agora
