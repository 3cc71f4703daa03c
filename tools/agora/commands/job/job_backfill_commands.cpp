// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/utf8.hpp"
#include "tools/agora/commands/job/job_invocation.hpp"
#include "tools/agora/output/progress_printer.hpp"
#include "tools/agora/output/work/job_views.hpp"

#include <algorithm>
#include <cstdio>
#include <set>
#include <thread>

namespace agora {

namespace {

using namespace std::chrono_literals;

std::string route_of_backfill(const json_value& backfill) {
  return "/agora/backfills/" + percent_encode(backfill["id"].text());
}

const char* stop_outcome(const job_invocation& call) {
  return call.app.dry_run ? "stopped" : "being stopped";
}

/// A backfill whose runs fit nowhere would look slow until the timeout. This
/// explains, once each, the jobs whose run waits at two checks in a row.
struct stall_explainer {
  std::set<std::string> waiting_runs;
  std::set<std::string> explained_jobs;

  void check(job_invocation& call, const std::string& backfill,
             progress_printer& progress) {
    auto active = call.api.get("/agora/runs?active=true&limit=1000");
    if (!active)
      return;
    auto before = std::exchange(waiting_runs, {});
    for (const auto& run : (*active)["runs"].items()) {
      if (run["backfill"].text() != backfill
          || run["state"].text() != "WAITING")
        continue;
      waiting_runs.insert(run["id"].text());
      if (before.contains(run["id"].text())
          && explained_jobs.insert(run["job"].text()).second) {
        progress.clear();
        print_job_explanation(call, run);
      }
    }
  }
};

/// The backfill as it was last seen: ended, or still running at the timeout.
result<json_value> await_backfill(job_invocation& call,
                                  const json_value& backfill) {
  using clock = std::chrono::steady_clock;
  constexpr auto check_interval = 3s;
  auto deadline = clock::now() + call.job.wait_timeout;
  auto next_check = clock::now();
  progress_printer progress;
  stall_explainer stalls;
  for (auto pause = 10ms;; pause = std::min(pause * 3 / 2, 500ms)) {
    auto seen = call.api.get(route_of_backfill(backfill));
    auto is_over = seen ? (*seen)["state"].text() != "RUNNING"
                        : !is_passing_failure(seen.error());
    if (is_over || clock::now() >= deadline)
      return seen;
    if (seen && clock::now() >= next_check) {
      stalls.check(call, backfill["id"].text(), progress);
      next_check = clock::now() + check_interval;
    }
    progress.show(seen ? backfill_progress(*seen)
                       : "waiting for the job scheduler");
    std::this_thread::sleep_for(pause);
  }
}

tool_exit follow_backfill(job_invocation& call, const json_value& started) {
  const auto& name = started["id"].text();
  std::fprintf(stderr, "waiting for %s\n", printable(name).c_str());
  auto backfill = await_backfill(call, started);
  if (!backfill && code_of(backfill.error()) == errc::not_found)
    return report(
      fail(errc::conflict, name + " has no verdict: its job was removed"));
  auto printed = show_answer(call.tool, backfill, backfill_view);
  if (!backfill || (*backfill)["state"].text() == "SUCCEEDED")
    return printed;
  if ((*backfill)["state"].text() == "RUNNING")
    return report(fail(errc::timeout, name + " goes on after --wait-timeout"));
  return report(fail(errc::conflict,
                     name
                       + " has not succeeded; a backfill of the same range, "
                         "without --rerun, runs only what is missing"));
}

} // namespace

tool_exit start_backfill(job_invocation& call) {
  const auto& flags = call.job.backfill;
  auto is_range = flags.at.empty();
  if (flags.from.empty() == is_range || flags.to.empty() == is_range)
    return report(
      fail(errc::invalid_config, "give both --from and --to, or only --at"));
  auto parameters = call.parameters();
  if (!parameters)
    return report(parameters.error());
  auto started
    = call.start("/agora/backfills",
                 json_object{{"job", call.app.id},
                             {"from", is_range ? flags.from : flags.at},
                             {"to", is_range ? flags.to : flags.at},
                             {"parallelism", flags.parallelism},
                             {"rerun", flags.rerun},
                             {"parameters", *parameters}},
                 "backfills");
  if (started && call.app.wait && !call.app.dry_run)
    return follow_backfill(call, *started);
  return show_answer(call.tool, started,
                     call.app.dry_run ? backfill_plan_view : backfill_view);
}

tool_exit list_backfills(job_invocation& call) {
  auto filter = call.app.id.empty() ? "" : "?job=" + call.app.path();
  return show_answer(call.tool, call.api.get("/agora/backfills" + filter),
                     backfills_view);
}

tool_exit stop_backfill(job_invocation& call, const json_value& backfill) {
  auto after = call.change("POST", route_of_backfill(backfill) + "/kill");
  if (!after)
    return report(after.error());
  const auto& name = backfill["id"].text();
  if (!call.tool.json() && backfill["state"].text() != "RUNNING")
    return print_text(printable(name) + " has already ended\n");
  return call.print_change(*after, name, stop_outcome(call));
}

status stop_backfills_of_job(job_invocation& call) {
  auto listed = call.api.get("/agora/backfills?job=" + call.app.path());
  if (!listed)
    return listed.error();
  for (const auto& one : (*listed)["backfills"].items()) {
    if (one["state"].text() != "RUNNING")
      continue;
    if (auto done = call.change("POST", route_of_backfill(one) + "/kill");
        !done)
      return done.error();
    if (!call.tool.json())
      call.print_change({}, one["id"].text(), stop_outcome(call));
  }
  return {};
}

} // namespace agora
