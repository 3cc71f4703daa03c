// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/adapter/adapter_call.hpp"

#include "actors/frameworks/job/state/run_queries.hpp"
#include "runtime/security/project_access.hpp"

namespace agora::jobs {

std::optional<adapted_job> find_adapted(const job_call& call, Origin::Api api,
                                        const std::string& id) {
  const auto* entry = agora::project_of(call.request.principal).contains(id)
                        ? call.view.jobs.find(id)
                        : nullptr;
  // The API has no name for an id with this character.
  if (entry == nullptr
      || id.find(api == Origin::CHRONOS ? '/' : '.', 1) != std::string::npos)
    return std::nullopt;
  auto job = entry->definition();
  if (!job.has_origin() || job.origin().api() != api)
    return std::nullopt;
  return adapted_job{*entry, std::move(job)};
}

void for_each_adapted(const job_call& call, Origin::Api api,
                      const std::function<void(const adapted_job&)>& visit) {
  for (const auto& stored : call.view.jobs.all())
    if (const auto job = find_adapted(call, api, stored.first))
      visit(*job);
}

http_response
list_adapted(const job_call& call, Origin::Api api,
             const std::function<json_value(const adapted_job&)>& write) {
  auto response = json_response({});
  response.body = "[";
  for_each_adapted(call, api, [&](const adapted_job& job) {
    if (const auto item = write(job); !item.is_null())
      response.body.append(response.body.size() > 1 ? "," : "")
        .append(to_json(item));
  });
  response.body += "]";
  return response;
}

status deploy_adapted(job_call& call, job_change change,
                      const std::string& parents_path) {
  const auto done = call.commands.deploy(change, call.found);
  constexpr std::string_view native = "/after";
  for (auto& error : call.found.errors)
    if (error.path.starts_with(native))
      error.path.replace(0, native.size(), parents_path);
  return done ? status{} : done.error();
}

std::vector<Run> active_runs_of(const job_call& call, const std::string& job) {
  std::vector<Run> runs;
  for (const auto number : call.view.runs.of_job(job).active)
    runs.push_back(
      *find_run(call.view, call.view.runs.active_at(number).record.id()));
  return runs;
}

std::vector<Run> finished_runs_of(const job_call& call,
                                  const std::string& job) {
  constexpr size_t runs_limit = 1000;
  std::vector<Run> runs;
  const auto& ended = call.view.runs.of_job(job).ended;
  for (auto at = ended.rbegin(); at != ended.rend() && runs.size() < runs_limit;
       ++at)
    if (const auto& run = call.view.runs.all().at(*at);
        run.state != Run::SKIPPED)
      runs.push_back(run.record());
  return runs;
}

http_response get_leader(job_call& call) {
  return json_response(json_object{{"leader", call.node.address}});
}

} // namespace agora::jobs
