// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "tools/agora/commands/job/job_invocation.hpp"
#include "tools/agora/output/job_views.hpp"
#include "tools/agora/output/progress_printer.hpp"
#include "tools/agora/output/service_views.hpp"

#include <algorithm>
#include <set>
#include <thread>

namespace agora {

namespace {

using namespace std::chrono_literals;

/// The last, because an earlier failure may be one that its job allows.
/// @returns null if none is in that state.
json_value last_run_in(const json_value& workflow, std::string_view state) {
  const auto& runs = workflow["runs"].items();
  for (auto run = runs.rbegin(); run != runs.rend(); ++run)
    if ((*run)["state"].text() == state)
      return *run;
  return {};
}

void print_job_explanation(job_invocation& call, const json_value& run) {
  if (auto why
      = explanation_of(call.api, call.tool, percent_encode(run["job"].text()),
                       "/agora/job-explain"))
    std::fputs(explanation_view(*why, {}).c_str(), stderr);
}

/// The workflow as it was last seen: ended, or still running at the timeout.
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
    auto waiting = seen ? last_run_in(*seen, "WAITING") : json_value{};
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

tool_exit report_workflow(job_invocation& call, const json_value& workflow) {
  constexpr int exit_code_limit = 255;
  auto printed = show_answer(call.tool, workflow, runs_view);
  if (workflow["state"].text() == "SUCCEEDED")
    return printed;
  if (workflow["state"].text() == "RUNNING")
    return report(fail(errc::timeout, "the runs go on after --wait-timeout"));
  auto failed = last_run_in(workflow, "FAILED");
  if (failed.is_null())
    return report(fail(errc::conflict, "a run was stopped or skipped"));
  print_job_explanation(call, failed);
  report(
    fail(errc::conflict, failed["job"].text() + " failed; `agora job retry "
                           + failed["id"].text() + "` goes on from there"));
  auto code = failed["exitCode"].number();
  return code >= 1 && code <= exit_code_limit
           ? static_cast<tool_exit>(static_cast<int>(code))
           : tool_exit::failed;
}

/// Sends a request that starts a run, exactly once across failovers.
tool_exit start_and_follow(job_invocation& call, const std::string& path,
                           const json_value& body = {}) {
  call.api.repeat_under_key();
  auto run = call.change("POST", path, body);
  if (!run && code_of(run.error()) == errc::unreachable)
    return report(fail(errc::unreachable,
                       text_of(run.error())
                         + "; check `agora job runs` before you try again"));
  if (!run)
    return report(run.error());
  if (call.app.dry_run)
    return call.print_change(*run, call.app.id, "started");
  auto name = "run " + (*run)["id"].text();
  if (!call.app.wait)
    return call.print_change(*run, name, "accepted");
  std::fprintf(stderr, "waiting for %s\n", printable(name).c_str());
  auto workflow = await_workflow(call, *run);
  return workflow ? report_workflow(call, *workflow) : report(workflow.error());
}

} // namespace

tool_exit run_job(job_invocation& call) {
  json_value parameters = json_object{};
  for (const auto& one : call.job.parameters) {
    auto equals = one.find('=');
    if (equals == std::string::npos
        || !parameters[one.substr(0, equals)].is_null())
      return report(fail(errc::invalid_config,
                         "--param: expected NAME=VALUE, each name once, not "
                           + quoted_excerpt(one)));
    parameters.set(one.substr(0, equals), one.substr(equals + 1));
  }
  return start_and_follow(
    call, "/agora/runs",
    json_object{{"job", call.app.id}, {"parameters", parameters}});
}

tool_exit retry_run(job_invocation& call) {
  if (call.app.id.find('/') != std::string::npos)
    return report(fail(errc::invalid_config, "ID: give a run; `agora job runs "
                                               + call.app.id + "` lists them"));
  return start_and_follow(call, "/agora/runs" + call.app.path() + "/retry");
}

tool_exit stop_runs(job_invocation& call) {
  call.api.repeat_changes();
  auto found = call.find_run_or_job();
  auto is_job = found && (*found)["job"].is_null();
  if (is_job)
    found = call.api.get_pages(
      "/agora/runs?active=true&job=" + call.app.path() + "&", "runs");
  if (!found)
    return report(found.error());
  auto runs = is_job ? (*found)["runs"].items() : json_array(1, *found);
  std::erase_if(runs, [](const json_value& run) {
    return !run["endedAt"].is_null();
  });
  for (auto& run : runs) {
    auto killed = call.change("POST", route_of_run(run) + "/kill");
    if (!killed)
      return report(killed.error());
    if (!call.tool.json())
      call.print_change({}, "run " + run["id"].text(),
                        call.app.dry_run ? "stopped" : "being stopped");
    run = std::move(*killed);
  }
  return call.tool.json() ? print_json(json_object{{"runs", runs}})
                          : print_text(runs.empty() ? "no active runs\n" : "");
}

} // namespace agora
