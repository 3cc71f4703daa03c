// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/planner/temporary_job.hpp"

#include "actors/projects/compose/translation/drafts.hpp"
#include "runtime/process/files/file_commands.hpp"
#include "runtime/security/crypto.hpp"

#include <algorithm>

namespace agora::compose {

namespace {

json_value shim_definition(const JobScope& scope, const json_value& service,
                           const std::string& verb, bool is_root) {
  const auto& docker = service["container"]["docker"];
  json_array parameters{
    json_object{{"key", "entrypoint"}, {"value", files::command_program}},
    json_object{{"key", "network"}, {"value", "none"}}};
  for (const auto& parameter : docker["parameters"].items())
    if (parameter["key"].text() == "user" && !is_root)
      parameters.push_back(parameter);
  json_value own = json_object{{"parameters", std::move(parameters)}};
  translator::merge_into(own,
                         json_object{{"pullConfig", docker["pullConfig"]}});
  json_value made = json_object{};
  // Under a quota, the pull of the image counts against this memory.
  translator::merge_into(
    made, json_object{
            {"image", service["image"]},
            {"dockerRules", true},
            {"removeAfter", 600},
            {"atMostOnce", false},
            {"args", json_array{files::command_flag, verb}},
            {"cpus", 0.05},
            {"mem", scope.has_memory_quota() ? 128 : 32},
            {"user", is_root ? "root" : service["user"]},
            {"role", service["role"]},
            {"secrets", docker["pullConfig"].is_null() ? json_value{}
                                                       : service["secrets"]},
            {"labels", json_object{{project_member_label, scope.project()}}},
            {"container", json_object{{"docker", std::move(own)}}}});
  if (!scope.has_memory_quota())
    made.set("resourceLimits", json_object{{"mem", "unlimited"}});
  return made;
}

} // namespace

temporary_job::temporary_job(scheduler_api api, const JobScope& scope,
                             const site_object& service,
                             const std::string& verb, const json_value& more,
                             bool is_root)
  : api_(std::move(api)),
    id_(scope.prefix() + encode_hex(secure_random(3))),
    started_(scheduler_answer{}) {
  auto definition = shim_definition(scope, service.fields, verb, is_root);
  translator::merge_into(definition.set("id", id_), more);
  started_ = api_.send({"PUT", "/agora/jobs", std::move(definition)});
  if (started_)
    started_
      = api_.send({"POST", "/agora/runs", json_object{{"job", id_}}, true});
}

std::optional<result<json_value>>
temporary_job::look(bool until_end, std::chrono::nanoseconds waited,
                    job_timeouts timeouts) {
  auto run = started_ ? api_.get("/agora/runs/" + started_->body["id"].text())
                      : started_.error();
  if (!run || (*run)["state"].text() == "SUCCEEDED")
    return run;
  const auto& attempts = (*run)["attempts"].items();
  last_attempt_ = attempts.empty() ? json_value{} : attempts.back();
  const auto& state = last_attempt_["state"].text();
  if (!until_end && state == "TASK_RUNNING")
    return run;
  const auto& message = last_attempt_["message"];
  const auto& why = (message.is_null() ? (*run)["reason"] : message).text();
  if (!(*run)["endedAt"].is_null())
    return fail(state == "TASK_ERROR" ? errc::permission_denied
                                      : errc::launch_failed,
                why);
  if (waited > (is_placed() ? timeouts.start : timeouts.placement))
    return fail(errc::timeout, "no agent has started a task for that in time"
                                 + (why.empty() ? "" : ": " + why));
  return std::nullopt;
}

std::chrono::milliseconds pause_after(std::chrono::nanoseconds waited) {
  using namespace std::chrono_literals;
  return std::clamp(
    std::chrono::duration_cast<std::chrono::milliseconds>(waited / 10), 10ms,
    500ms);
}

status remove_temporary_job(const scheduler_api& api, const std::string& id) {
  auto failed = api.change({"DELETE", "/agora/jobs" + id + "?force=true"});
  return code_of(failed) == errc::not_found ? status{} : failed;
}

result<std::vector<std::string>> list_jobs_from(const scheduler_api& api,
                                                const std::string& prefix) {
  auto group = prefix.substr(0, prefix.rfind('/') + 1);
  auto all = api.get_pages("/agora/jobs?prefix=" + percent_encode(group) + "&",
                           "jobs");
  if (!all)
    return all.error();
  std::vector<std::string> ids;
  for (const auto& job : (*all)["jobs"].items())
    if (job["id"].text().starts_with(prefix))
      ids.push_back(job["id"].text());
  return ids;
}

} // namespace agora::compose
