// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/api/project_jobs.hpp"

#include "actors/frameworks/definition/project_keys.hpp"
#include "actors/frameworks/job/model/job_id.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/task_names.hpp"

#include <algorithm>

namespace agora::jobs {

namespace {

/// What the first capture of a route is.
enum class subject : uint8_t {
  closed,
  /// There is none, or it is an id of Metronome. The handler does the checks.
  any,
  /// There is none, and the parameter `prefix` selects the jobs.
  prefix,
  job,
  run,
  backfill,
};

subject subject_of(const job_route& route) {
  auto is_among = [&](std::initializer_list<std::string_view> patterns) {
    return std::ranges::count(patterns, route.pattern) > 0;
  };
  if (is_among({"agora/jobs", "agora/job-site", "agora/runs"}))
    return route.methods == "GET" ? subject::prefix : subject::any;
  if (is_among({"agora/jobs/+", "agora/job-graph/+", "agora/job-explain/+",
                "agora/job-grid/+"}))
    return subject::job;
  if (is_among({"agora/runs/?", "agora/runs/?/workflow", "agora/runs/?/retry",
                "agora/runs/?/workflow/kill", "agora/runs/?/kill"}))
    return subject::run;
  if (is_among({"agora/backfills/?", "agora/backfills/?/kill"}))
    return subject::backfill;
  return is_among({"agora/job-volumes", "agora/job-keys", "agora/backfills",
                   "v1/jobs", "v1/jobs/?", "v1/jobs/?/schedules",
                   "v1/jobs/?/schedules/?", "v1/jobs/?/runs",
                   "v1/jobs/?/runs/?", "v1/jobs/?/runs/?/actions/stop",
                   "v1/queue", "info", "v0/scheduled-jobs",
                   "v0/scheduled-jobs/?"})
           ? subject::any
           : subject::closed;
}

/// Whether a job shares its workflows with one outside of the project. Its runs
/// would start that job, pass values to it, and show its runs.
bool has_foreign_workflow(const project_scope& project, const job_graph& graph,
                          const std::string& id) {
  std::vector<std::string> open{id};
  std::set<std::string> seen{id};
  auto visit = [&](const std::string& other) {
    if (seen.insert(other).second)
      open.push_back(other);
  };
  while (!open.empty()) {
    auto next = std::move(open.back());
    open.pop_back();
    if (!project.contains(next))
      return true;
    std::ranges::for_each(graph.parents_of(next), visit);
    std::ranges::for_each(graph.children_of(next), visit);
  }
  return false;
}

constexpr auto foreign_workflow = "a workflow with another group's job";

std::string reach_of_job(const project_scope& project, const Job& job) {
  for (const auto* ids : {&job.after(), &job.after_jobs(), &job.after_apps()})
    for (const auto& id : *ids)
      if (!project.contains(id))
        return "a dependency on " + id;
  auto reach = service::reach_of_keys(project, job.task());
  return reach.empty() ? service::reach_of_process(project, job.task()) : reach;
}

status narrow_prefix(const project_scope& project, job_call& call) {
  auto prefix = call.parameter("prefix");
  if (!prefix.starts_with('/'))
    prefix.insert(0, "/");
  if (auto own = project.group + "/"; own.starts_with(prefix))
    prefix = own;
  else if (!project.contains(prefix))
    return outside_of(project);
  std::erase_if(call.query, [](const auto& field) {
    return field.first == "prefix";
  });
  call.query.emplace_back("prefix", std::move(prefix));
  return {};
}

/// @param shows_workflow The answer has the other jobs of its workflows.
status check_subject(const job_call& call, const std::string& job,
                     bool shows_workflow) {
  auto project = project_of(call);
  if (kit::is_change(call.request))
    return check_project_job(call, job);
  return !project.contains(job)
             || (shows_workflow
                 && has_foreign_workflow(project, call.view.jobs.graph(), job))
           ? outside_of(project)
           : status{};
}

status check_job_parameters(const job_call& call) {
  if (auto job = call.parameter("job"); !job.empty())
    if (auto denied
        = check_subject(call, resolve_job_id(job).value_or(job), false))
      return denied;
  auto workflow = call.parameter("workflow");
  return workflow.empty() ? status{}
                          : check_subject(call, job_of_run(workflow), true);
}

} // namespace

bool is_project_route(const job_route& route) {
  return subject_of(route) != subject::closed;
}

status check_project_route(const job_route& route, job_call& call) {
  auto project = project_of(call);
  if (!project)
    return {};
  if (auto denied = check_job_parameters(call))
    return denied;
  auto shows_workflow = route.action == "get_job_graph"
                        || route.action == "get_job_grid"
                        || route.action == "get_workflow";
  switch (subject_of(route)) {
    case subject::any:
      return {};
    case subject::prefix:
      return narrow_prefix(project, call);
    case subject::job:
      return check_subject(call, "/" + call.captures.at(0), shows_workflow);
    case subject::run:
      return check_subject(call, job_of_run(call.captures.at(0)),
                           shows_workflow);
    case subject::backfill: {
      const auto* found = call.view.backfills.find(call.captures.at(0));
      return found != nullptr ? check_subject(call, found->job(), false)
                              : status{};
    }
    default:
      return outside_of(project);
  }
}

status check_project_job(const job_call& call, const std::string& id) {
  auto project = project_of(call);
  if (!project.contains(id))
    return outside_of(project);
  const auto* stored = project ? call.view.jobs.find(id) : nullptr;
  if (stored == nullptr)
    return {};
  if (has_foreign_workflow(project, call.view.jobs.graph(), id))
    return refuse_foreign(id, foreign_workflow);
  auto job = stored->definition();
  // A backup's job has the repository's secret, but runs only Agora's code
  // with it.
  auto reach = stored->backup ? service::reach_of_keys(project, job.task())
                              : reach_of_job(project, job);
  return reach.empty() ? status{} : refuse_foreign(id, reach);
}

status check_project_run(const job_call& call, const std::string& id,
                         parameter_map& parameters) {
  // Shorter lineages are times, and could be guessed.
  constexpr size_t random_name_bytes = 16;
  auto project = project_of(call);
  if (auto denied = check_project_job(call, id); denied || !project)
    return denied;
  if (const auto* job = call.view.jobs.find(id); job == nullptr || !job->backup)
    return {};
  if (auto app = parameters.find("APP"); app != parameters.end()
                                         && !app->second.empty()
                                         && !project.contains(app->second))
    return outside_of(project);
  // The names in BACKUP find backups of any app in the repository.
  if (auto names = parameters.find("BACKUP"); names != parameters.end()) {
    auto words = split_words(names->second);
    std::erase_if(words, [](const std::string& word) {
      return word.size() < random_name_bytes;
    });
    names->second = join_words(words);
  }
  return {};
}

status check_project_change(const job_call& call, const job_change& change) {
  auto project = project_of(call);
  if (!project)
    return {};
  auto ids = change.removed;
  ids.insert(change.repeated.begin(), change.repeated.end());
  for (const auto& item : change.deployed)
    if (!item.job.id().empty())
      ids.insert(item.job.id());
  for (const auto& id : ids)
    if (auto denied = check_project_job(call, id))
      return denied;
  if (!call.found.errors.empty())
    return {};
  for (const auto& [job, path] : change.deployed) {
    if (auto reach = reach_of_job(project, job); !reach.empty())
      return refuse_reach(job.id(), reach);
    for (const auto& parent : job.after())
      if (has_foreign_workflow(project, call.view.jobs.graph(), parent))
        return refuse_reach(job.id(), foreign_workflow);
  }
  return {};
}

} // namespace agora::jobs
