// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/api/job_outcome.hpp"
#include "actors/frameworks/definition/published_keys.hpp"
#include "actors/frameworks/definition/shared_volumes.hpp"
#include "actors/frameworks/definition/short/short_keys.hpp"
#include "actors/frameworks/job/api/job_views.hpp"
#include "actors/frameworks/job/api/native_routes.hpp"
#include "actors/frameworks/job/api/project_jobs.hpp"
#include "actors/frameworks/job/model/attempt_builder.hpp"
#include "runtime/json/json_codec.hpp"
#include "runtime/resources/named_volumes.hpp"
#include "runtime/yaml/yaml_writer.hpp"

namespace agora::jobs::native {

namespace {

std::string short_text_of(json_value definition) {
  auto id = definition.take("id");
  auto fields
    = service::with_short_keys(definition, service::job_short_keys).members();
  fields.emplace(fields.begin(), "id", std::move(id));
  return to_yaml(fields);
}

/// The page of jobs that the query selects, with `total` and `next`.
/// @param more Further members of the answer.
http_response
page_of_jobs(const job_call& call, const std::string& key, json_object more,
             const std::function<json_value(const job_entry&)>& view) {
  auto limit = count_parameter(call, "limit");
  if (!limit)
    return message_response(400, text_of(limit.error()));
  auto prefix = call.parameter("prefix");
  auto after = call.parameter("after");
  auto only_failing = call.flag("failing");
  auto only_unhealthy = call.flag("unhealthy");
  kit::list_response list{key};
  size_t total = 0;
  auto has_more = false;
  const auto& all = call.view.jobs.all();
  for (auto at = all.lower_bound(prefix);
       at != all.end() && at->first.starts_with(prefix); ++at) {
    const auto& job = at->second;
    // Export and prune must not see what an app or a client owns.
    if (key == "objects" && (job.belongs_to_app() || job.is_temporary))
      continue;
    if (only_failing && job.record.failures_since_success() == 0)
      continue;
    // A temporary job's client reports its failures, so they alert nobody.
    if (only_unhealthy
        && (job.is_temporary
            || health_of(call.parts, job).is == kit::health::state::fine))
      continue;
    ++total;
    has_more = *limit == 0 || list.bytes() > page_bytes_limit;
    if (has_more || job.id <= after)
      continue;
    list.add(view(job));
    after = job.id;
    --*limit;
  }
  more.emplace_back("total", total);
  if (has_more)
    more.emplace_back("next", after);
  return list.finish(more);
}

json_value refused_agent_view(const job_explanation::refused_agent& agent) {
  return json_object{{"agentId", agent.id},
                     {"host", agent.host},
                     {"reasons", to_json_array(agent.reasons)}};
}

} // namespace

http_response get_jobs(job_call& call) {
  return page_of_jobs(call, "jobs", {{"frameworkId", call.view.framework_id}},
                      [&](const job_entry& job) {
                        return job_view(call, job);
                      });
}

http_response get_site(job_call& call) {
  auto view = [&](const job_entry& job) {
    auto fields = definition_view(job.definition(), call.view.scope);
    fields.take("id");
    return json_object{{"kind", "job"}, {"id", job.id}, {"fields", fields}};
  };
  return page_of_jobs(call, "objects", {{"tenant", call.view.scope.path}},
                      view);
}

http_response get_keys(job_call&) {
  return json_response(service::published_job_keys(*Job::descriptor()));
}

http_response get_volumes(job_call& call) {
  kit::list_response list{"users"};
  for (const auto& [id, job] : call.view.jobs.all())
    // An active run retries its tasks with the definition that it began with.
    for (const auto& version : job.versions) {
      auto definition = job.definition(version.first);
      auto names = service::shared_volumes_of(definition.task());
      if (names.empty() || !project_of(call).contains(id))
        continue;
      v1::Demand rules;
      placement_request_of(definition, call.view.home_region)
        .constraints.describe(rules);
      list.add(json_object{{"id", id},
                           {"role", definition.task().role()},
                           {"volumes", to_json_array(names, persistence_id_of)},
                           {"placement", *parse_json(to_json(rules))}});
    }
  return list.finish();
}

http_response get_job(job_call& call) {
  constexpr size_t times_limit = 100;
  auto times = count_parameter(call, "times", default_next_times, times_limit);
  if (!times)
    return message_response(400, text_of(times.error()));
  const auto& jobs = call.view.jobs;
  const auto& job = jobs.all().at(job_id_in(call));
  auto followers = jobs.graph().children_of(job.id);
  std::erase_if(followers, [project = project_of(call)](const auto& id) {
    return !project.contains(id);
  });
  auto view = job_view(call, job, *times);
  view.set("outcome",
           service::outcome_view(outcome_of_jobs(call.parts, {job.id})));
  view.set("followers", to_json_array(followers));
  view.set("definition", definition_view(job.definition(), call.view.scope));
  if (call.flag("short"))
    view.set("yaml", short_text_of(view["definition"]));
  return json_response(view);
}

http_response get_graph(job_call& call) {
  const auto& jobs = call.view.jobs;
  std::deque<std::string> nearest{job_id_in(call)};
  std::set<std::string> seen{nearest.front()};
  auto visit = [&](const std::string& id) {
    if (seen.insert(id).second)
      nearest.push_back(id);
  };
  kit::list_response list{"jobs"};
  for (size_t count = 0; !nearest.empty() && count < page_items_limit
                         && list.bytes() < page_bytes_limit;
       ++count) {
    const auto& job = jobs.all().at(nearest.front());
    nearest.pop_front();
    list.add(job_view(call, job));
    std::ranges::for_each(jobs.graph().parents_of(job.id), visit);
    std::ranges::for_each(jobs.graph().children_of(job.id), visit);
  }
  return list.finish({{"truncated", !nearest.empty()}});
}

http_response get_explanation(job_call& call) {
  const auto& job = call.view.jobs.all().at(job_id_in(call));
  auto why = explain_job(call.parts, job);
  auto volumes = service::shared_volumes_of(job.definition().task());
  return json_response(
    json_object{{"id", job.id},
                {"summary", why.summary},
                {"health", health_of(call.parts, job).as_json()},
                {"role", why.role},
                {"frameworkId", call.view.framework_id},
                {"waitsForOffers", why.waits_for_offers},
                {"volumes", to_json_array(volumes)},
                {"suspectTask", why.suspect_task},
                {"reasons", to_json_array(why.reasons)},
                {"agents", to_json_array(why.agents, refused_agent_view)}});
}

} // namespace agora::jobs::native
