// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/utf8.hpp"
#include "tools/agora/commands/job/job_invocation.hpp"
#include "tools/agora/output/work/job_views.hpp"
#include "tools/agora/output/work/service_views.hpp"

#include <algorithm>
#include <cstdio>
#include <limits>
#include <set>
#include <thread>

namespace agora {

namespace {

/// Copies the output of a run's attempts, each once. It asks their agents,
/// because the master forgets a task long before its sandbox is removed.
struct attempt_copier {
  const job_invocation& call;
  cluster_client cluster{call.tool.masters, call.tool.timeout};
  std::set<std::string> copied = {};
  tool_exit worst = tool_exit::ok;

  /// @returns false if standard output is closed.
  bool copy_new(const json_value& run) {
    auto attempts = run["attempts"].items();
    std::erase_if(attempts, [&](const json_value& one) {
      return (one["startedAt"].is_null() && one["endedAt"].is_null())
             || (call.job.index && one["index"].number() != *call.job.index);
    });
    for (const auto& one : attempts) {
      if (!copied.insert(one["taskId"].text()).second)
        continue;
      if (attempts.size() > 1 || copied.size() > 1)
        print_text("==> " + printable(one["taskId"].text()) + " <==\n");
      auto failed = copy(run, one);
      if (failed && code_of(failed) == errc::not_found
          && one["startedAt"].is_null() && !one["message"].is_null())
        failed = fail(errc::not_found, "no output: " + one["message"].text());
      if (failed)
        worst = std::max(worst, report(failed));
      if (failed && code_of(failed) == errc::io_failed)
        return false;
    }
    return true;
  }

  /// Copies the tasks of --index that only the master remembers.
  status copy_forgotten(json_value run) {
    session::ToolRequest request;
    auto& query = *request.mutable_get_tasks();
    query.mutable_framework_id()->set_value(run["frameworkId"].text());
    query.set_ended(true);
    query.set_limit(std::numeric_limits<uint32_t>::max());
    auto answer = cluster.ask(std::move(request));
    if (!answer)
      return answer.error();
    auto index = call.job.index.value_or(0);
    auto prefix = run["id"].text() + "." + std::to_string(index) + "-";
    json_array attempts;
    for (const auto& task : answer->tasks().tasks())
      if (task.task_id().value().starts_with(prefix)
          && task.state() != v1::TASK_STAGING
          && task.state() != v1::TASK_STARTING)
        attempts.emplace_back(json_object{{"taskId", task.task_id().value()},
                                          {"agentId", task.agent_id().value()},
                                          {"index", index},
                                          {"endedAt", ""}});
    copy_new(run.set("attempts", std::move(attempts)));
    return {};
  }

  status copy(const json_value& run, const json_value& attempt) {
    file_request what;
    what.framework.set_value(run["frameworkId"].text());
    what.task.set_value(attempt["taskId"].text());
    what.path = call.app.standard_error ? "stderr" : "stdout";
    what.follow = call.app.follow && attempt["endedAt"].is_null();
    what.answer_timeout = call.tool.timeout;
    if (!what.follow)
      what.failures_limit = what.away_limit = 0;
    v1::AgentID agent;
    agent.set_value(attempt["agentId"].text());
    return cluster.read(agent, std::move(what), write_output);
  }
};

/// With --follow, a run that waits will have output. A failed one may have some
/// from its launch.
bool may_have_output(const json_value& run, bool follows) {
  const auto& state = run["state"].text();
  if (state == "WAITING")
    return follows;
  return state == "KILLED" ? !run["startedAt"].is_null() : state != "SKIPPED";
}

/// The run that the argument names, or the job's latest one that has started.
result<json_value> find_logged_run(job_invocation& call) {
  auto found = call.find_run_or_job();
  if (!found || !(*found)["job"].is_null())
    return found;
  // A job that is suspended has a skipped run for each time since.
  constexpr size_t pages_limit = 100;
  auto route = "/agora/runs?limit=1000&job=" + call.app.path() + "&after=";
  std::string after;
  for (size_t pages = 0; pages < pages_limit; ++pages) {
    auto listed = call.api.get(route + percent_encode(after));
    if (!listed)
      return listed;
    for (const auto& run : (*listed)["runs"].items())
      if (may_have_output(run, call.app.follow))
        return call.api.get(route_of_run(run));
    after = (*listed)["next"].text();
    if (after.empty())
      break;
  }
  return fail(errc::not_found, "no recent run of " + call.app.id
                                 + " has started; see `agora explain job`");
}

/// The runs of the job or the folder that the argument names. Of a job and a
/// folder with one name, a trailing slash means the folder.
result<json_value> find_runs(job_invocation& call) {
  auto list = [&](const std::string& filter) {
    return call.api.get_pages("/agora/runs?" + filter
                                + (call.job.active ? "active=true&" : ""),
                              "runs", call.job.limit);
  };
  if (call.app.id.empty())
    return list("");
  auto path = call.app.path();
  auto own = list("job=" + path + "&");
  if (own ? !call.app.id.ends_with('/')
          : code_of(own.error()) != errc::not_found)
    return own;
  auto folder = "prefix=" + path + (path.ends_with('/') ? "&" : "/&");
  auto jobs = call.api.get("/agora/jobs?" + folder + "limit=1");
  if (!jobs)
    return jobs;
  return (*jobs)["jobs"].items().empty() ? own : list(folder);
}

} // namespace

tool_exit list_jobs(job_invocation& call) {
  return show_answer(
    call.tool,
    call.api.get_pages("/agora/jobs?prefix=" + call.app.path() + "&", "jobs"),
    jobs_view);
}

tool_exit show_job(job_invocation& call) {
  auto found = call.find_run_or_job();
  if (found ? (*found)["job"].is_null()
            : code_of(found.error()) != errc::not_found)
    return show_answer(call.tool, found, job_view);
  auto workflow = call.find_workflow();
  if (!workflow && !found)
    if (auto backfill = call.find_backfill())
      return show_answer(call.tool, backfill, backfill_view);
  if (!workflow)
    return report(found ? workflow.error() : found.error());
  if (!found)
    return show_answer(call.tool, workflow, workflow_view);
  if (call.tool.json())
    return print_json(found->set("wholeWorkflow", *workflow));
  auto style = style_of(call.tool);
  return print_text(workflow_view(*workflow, style) + "\n"
                    + run_view(*found, style));
}

tool_exit list_runs(job_invocation& call) {
  if (call.job.limit == 0)
    return report(fail(errc::invalid_config, "--limit: must be at least 1"));
  return show_answer(call.tool, find_runs(call), runs_view);
}

tool_exit show_job_logs(job_invocation& call) {
  constexpr std::chrono::milliseconds pause{200};
  auto run = find_logged_run(call);
  if (!run)
    return report(run.error());
  if (call.job.lines != line_flags{}) {
    auto app = call.app;
    app.id = (*run)["id"].text();
    auto prefix = (*run)["frameworkId"].text() + "/" + app.id + ".";
    if (call.job.index)
      prefix += std::to_string(*call.job.index) + "-";
    return show_lines(call.tool, app, call.job.lines, prefix);
  }
  attempt_copier copier{call};
  while (copier.copy_new(*run) && call.app.follow
         && (*run)["endedAt"].is_null()) {
    std::this_thread::sleep_for(pause);
    if (auto now = call.api.get(route_of_run(*run)))
      run = std::move(now);
    else if (!is_passing_failure(now.error()))
      return report(now.error());
  }
  auto ended = (*run)["array"]["succeeded"].number()
               + (*run)["array"]["failed"].number();
  if (call.job.index && !(*run)["array"].is_null())
    if (auto failed = copier.copy_forgotten(*run))
      return report(failed);
  if (!call.job.index && static_cast<double>(copier.copied.size()) < ended)
    std::fputs("agora: warning: these are only the run's latest tasks; for "
               "others, use --index\n",
               stderr);
  if (copier.copied.empty())
    return report(
      fail(errc::not_found, "run " + (*run)["id"].text()
                              + " has no record of a started task"
                              + (call.job.index ? " with this index" : "")));
  return copier.worst;
}

tool_exit explain_job(job_invocation& call) {
  return show_answer(
    call.tool,
    explanation_of(call.api, call.tool, call.app.path(), "/agora/job-explain"),
    explanation_view);
}

} // namespace agora
