// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/api/native_routes.hpp"

#include "runtime/base/words.hpp"

#include <charconv>

namespace agora::jobs::native {

namespace {

/// Answers 404 unless the job in the path exists.
template <auto Handler>
http_response with_job(job_call& call) {
  auto id = job_id_in(call);
  return call.view.jobs.find(id) != nullptr ? Handler(call)
                                            : kit::not_found("Job", id);
}

std::vector<std::string> query_names_of(const job_route& route) {
  const std::string_view name = route.action;
  if (name == "list_jobs" || name == "get_job_site")
    return {"prefix", "failing", "unhealthy", "limit", "after"};
  if (name == "list_runs")
    return {"job", "workflow", "active", "limit", "after", "prefix"};
  if (name == "list_backfills")
    return {"job"};
  if (name == "get_job_grid")
    return {"limit"};
  if (name == "get_job")
    return {"times", "short"};
  if (name == "apply_job_site")
    return {"dryRun", "force", "stopped"};
  if (route.needs == permission::operate)
    return {"dryRun", "force"};
  return {};
}

} // namespace

std::span<const job_route> routes() {
  using enum permission;
  static constexpr auto all = std::to_array<job_route>({
    {"GET", "agora/jobs", "list_jobs", view, get_jobs},
    {"PUT", "agora/jobs", "deploy_jobs", operate, with_job_body<put_jobs>},
    {"GET", "agora/jobs/+", "get_job", view, with_job<get_job>},
    {"PATCH", "agora/jobs/+", "update_job", operate,
     with_job<with_job_body<patch_job>>},
    {"DELETE", "agora/jobs/+", "delete_job", operate, with_job<delete_job>},
    {"GET", "agora/job-graph/+", "get_job_graph", view, with_job<get_graph>},
    {"GET", "agora/job-explain/+", "explain_job", view,
     with_job<get_explanation>},
    {"GET", "agora/job-volumes", "list_job_volumes", view, get_volumes},
    {"GET", "agora/job-keys", "list_job_keys", view, get_keys},
    {"GET", "agora/job-site", "get_job_site", view, get_site},
    {"POST", "agora/job-site", "apply_job_site", operate,
     with_job_body<post_site>},
    {"GET", "agora/runs", "list_runs", view, get_runs},
    {"POST", "agora/runs", "start_run", operate, with_job_body<post_run>},
    {"GET", "agora/runs/?", "get_run", view, get_run},
    {"GET", "agora/runs/?/workflow", "get_workflow", view, get_workflow},
    {"POST", "agora/runs/?/workflow/kill", "kill_workflow", operate,
     post_workflow_kill},
    {"POST", "agora/runs/?/retry", "retry_run", operate, post_retry},
    {"POST", "agora/runs/?/kill", "kill_run", operate, post_kill},
    {"GET", "agora/job-grid/+", "get_job_grid", view, with_job<get_grid>},
    {"GET", "agora/backfills", "list_backfills", view, get_backfills},
    {"POST", "agora/backfills", "start_backfill", operate,
     with_job_body<post_backfill>},
    {"GET", "agora/backfills/?", "get_backfill", view, get_backfill},
    {"POST", "agora/backfills/?/kill", "kill_backfill", operate,
     post_backfill_kill},
  });
  return all;
}

status check_query(const job_route& route, const http_fields& query) {
  if (!route.pattern.starts_with("agora/"))
    return {};
  auto known = query_names_of(route);
  for (const auto& given : query)
    if (!given.first.empty() && std::ranges::count(known, given.first) == 0)
      return fail(errc::invalid_argument,
                  "The parameter " + quoted_excerpt(given.first)
                    + " is unknown; this route takes "
                    + (known.empty() ? "none" : join_words(known, ", ")));
  return {};
}

result<size_t> count_parameter(const job_call& call, const std::string& name,
                               size_t by_default, size_t limit) {
  auto text = call.parameter(name);
  if (text.empty())
    return by_default;
  size_t count = 0;
  const auto* end = text.data() + text.size();
  if (std::from_chars(text.data(), end, count).ptr != end || count == 0
      || count > limit)
    return fail(errc::invalid_argument,
                name + " must be a number from 1 to " + std::to_string(limit));
  return count;
}

void require_keys(job_call& call,
                  std::initializer_list<std::string_view> keys) {
  call.found.require(call.body.is<json_object>(), "/", "must be an object");
  for (const auto& member : call.body.members())
    call.found.require(std::ranges::count(keys, member.first) > 0,
                       "/" + member.first, "is an unknown key");
}

} // namespace agora::jobs::native
