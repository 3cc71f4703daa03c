// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/model/job_validator.hpp"

#include "actors/frameworks/definition/network_codec.hpp"
#include "actors/frameworks/definition/shared_volumes.hpp"
#include "actors/frameworks/definition/task_files.hpp"
#include "actors/frameworks/definition/task_network.hpp"
#include "actors/frameworks/definition/task_validator.hpp"
#include "actors/frameworks/job/model/job_schedule.hpp"
#include "actors/frameworks/job/model/step_values.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/task_output.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/validation/demand_limits.hpp"

namespace agora::jobs {

namespace {

void validate_job_task(const service::App& task, const std::string& path,
                       findings& found) {
  service::validate_command(task, path, found);
  auto for_apps = task.docker_rules();
  for_apps.clear_after_start();
  found.require(for_apps.ByteSizeLong() == 0, path + "/dockerRules",
                "a job has only afterStart; see retries");
  service::validate_static_files(task, path + "/files", found);
  service::validate_placement(task, path, found);
  service::validate_roles(task, path, found);
  service::validate_networks(task, path, found);
  found.require(!is_scheduler_role(task.role()), path + "/role",
                "is kept for a managed scheduler");
  found.require(task.container().volumes().empty(), path + "/container/volumes",
                "a job has no persistent volume; use a hostPath");
  found.require(task.has_executor() || !task.has_executor_resources(),
                path + "/executorResources", "needs an executor");
  for (const auto* variables : {&task.env(), &task.secret_env()})
    for (const auto& variable : *variables)
      if (variable.first.starts_with("AGORA_JOB_"))
        found.require(false, path + "/env/" + variable.first,
                      "is set by the scheduler");
}

void validate_schedule(const Schedule& defined, const std::string& path,
                       findings& found) {
  if (!found.require(defined.has_cron() != defined.has_repeat(), path,
                     "must have either cron or repeat"))
    return;
  found.require(defined.has_cron() || defined.dialect() == Schedule::VIXIE,
                path + "/dialect", "is only for cron");
  if (auto zone = time_zone::find(defined.timezone()); !zone)
    found.require(false, path + "/timezone", text_of(zone.error()));
  else if (auto times = schedule_of(defined, 0); !times)
    found.require(false, path + (defined.has_cron() ? "/cron" : "/repeat"),
                  text_of(times.error()));
}

void validate_variable(const Job& job, const std::string& name,
                       const std::string& path, findings& found) {
  constexpr size_t name_bytes = 128;
  auto place = (path + "/").append(name, 0, name_bytes);
  found.require(is_token(name, "_", name_bytes)
                  && name.find_first_of("0123456789") != 0,
                place,
                "must be a variable's name: up to 128 letters, digits and "
                "'_', with no digit first");
  found.require(!name.starts_with("AGORA_") && !name.starts_with("MESOS_"),
                place, "must not begin with AGORA_ or MESOS_");
  found.require(!job.task().env().contains(name)
                  && !job.task().secret_env().contains(name),
                place, "is in env too");
}

void validate_array_source(const Job& job, const std::string& path,
                           findings& found) {
  const auto& array = job.array();
  const auto& source = array_source_of(job);
  found.require(!array.has_count()
                  && array.has_count_from() != array.has_items_from(),
                path, "must have only one of count, countFrom and itemsFrom");
  validate_variable(job, source, path, found);
  if (job.parameters().contains(source))
    if (auto size = array_size_of(job, job.parameters().at(source)); !size)
      found.require(false, path, text_of(size.error()));
}

void validate_step(const Job& job, const std::string& path, findings& found) {
  constexpr int names_limit = 100;
  for (const auto& parameter : job.parameters())
    validate_variable(job, parameter.first, path + "/parameters", found);
  for (const auto& name : job.outputs())
    validate_variable(job, name, path + "/outputs", found);
  for (const auto& name : job.required()) {
    validate_variable(job, name, path + "/required", found);
    found.require(!job.parameters().contains(name), path + "/required",
                  quoted_excerpt(name) + " has a default in parameters");
  }
  found.require(job.outputs_size() + job.required_size() <= names_limit, path,
                "has more than 100 names in outputs and required");
  found.require(
    job.outputs().empty()
      || !(job.has_array() || job.has_gang() || job.task().has_executor()),
    path + "/outputs", "cannot be combined with array, gang or executor");
  if (job.outputs().empty()
      && job.task().cmd().find(task_output_variable) != std::string::npos)
    found.warn(path + "/cmd",
               "$AGORA_JOB_OUTPUT is set only for a job with `outputs`");
  found.require(!handles_failure(job.trigger()) || !job.after().empty(),
                path + "/trigger", "needs parents in after");
  if (job.has_schedule() || job.once())
    for (const auto& name : required_names(job))
      found.require(false, path + "/parameters",
                    "needs a default for " + quoted_excerpt(name)
                      + ", since schedule and once set no parameters");
}

void validate_job_numbers(const Job& job, const std::string& path,
                          findings& found) {
  auto require_count = [&](uint32_t count, const char* key, uint32_t limit) {
    found.require(count >= 1 && count <= limit, path + key,
                  "must be from 1 to " + std::to_string(limit));
  };
  if (job.array().has_count_from() || job.array().has_items_from())
    validate_array_source(job, path + "/array", found);
  else if (job.has_array())
    require_count(job.array().count(), "/array/count", array_count_limit);
  require_count(job.history(), "/history", job_history_limit);
  // The scheduler counts milliseconds, and would take less for no limit.
  for (auto [key, seconds] : {std::pair{"/timeout", job.timeout_seconds()},
                              {"/retryDeadline", job.retry_deadline_seconds()},
                              {"/schedule/startingDeadline",
                               job.schedule().starting_deadline_seconds()}})
    found.require(seconds == 0 || seconds >= 0.001, path + key,
                  "must be at least 1ms, or 0 for no limit");
  found.require(job.backoff_factor() >= 1, path + "/backoffFactor",
                "must be at least 1");
  if (job.retries() > 0
      && job.backoff_seconds() > job.max_launch_delay_seconds())
    found.warn(path + "/backoffSeconds", "is cut to maxLaunchDelaySeconds");
  found.require(job.after_size() <= job_parents_limit, path + "/after",
                "has more than " + std::to_string(job_parents_limit)
                  + " items");
  found.require(job.ByteSizeLong() <= job_bytes_limit, path,
                "is larger than " + std::to_string(job_bytes_limit) + " bytes");
}

void validate_gang(const Job& job, const std::string& path, findings& found) {
  // All of its tasks are one call and one log entry.
  constexpr size_t gang_bytes_limit = size_t{1} << 20;
  found.require(service::shared_volumes_of(job.task()).empty(), path,
                "a gang has no shared volume");
  if (found.require(job.gang() >= 1 && job.gang() <= gang_size_limit, path,
                    "must be from 1 to " + std::to_string(gang_size_limit)))
    found.require(job.gang() * job.ByteSizeLong() <= gang_bytes_limit, path,
                  "times the size of the definition must be at most 1 MiB");
  found.require(!job.has_array() && !job.task().has_executor(), path,
                "cannot be combined with array or executor");
  // The allocator would preempt for room that these then reject.
  for (const auto& one : job.task().constraints())
    found.require(one.operator_()
                    != (one.value().empty() ? service::Constraint::CLUSTER
                                            : service::Constraint::GROUP_BY),
                  path,
                  "takes CLUSTER only with a value, and GROUP_BY only without; "
                  "use MAX_PER to spread it");
}

void validate_prerequisites(const Job& job, const std::string& path,
                            findings& found) {
  constexpr int prerequisites_limit = 100;
  found.require(!job.once() || (!job.has_schedule() && job.after().empty()),
                path + "/once",
                "cannot be combined with schedule or after; use afterJobs");
  found.require(job.after_jobs_size() + job.after_apps_size()
                  <= prerequisites_limit,
                path, "has more than 100 items in afterJobs and afterApps");
}

void validate_removal(const Job& job, const std::string& path,
                      findings& found) {
  found.require(job.remove_after_seconds() >= 1, path, "must be at least 1s");
  found.require(!job.has_schedule() && job.after().empty(), path,
                "cannot be combined with schedule or after");
}

} // namespace

void validate_job(const Job& job, const std::string& path, findings& found) {
  validate_job_task(job.task(), path, found);
  validate_job_numbers(job, path, found);
  validate_prerequisites(job, path, found);
  service::validate_priority(job.task(), job.has_gang(), path, found);
  if (job.has_remove_after_seconds())
    validate_removal(job, path + "/removeAfter", found);
  if (job.has_gang())
    validate_gang(job, path + "/gang", found);
  if (job.task().has_executor() && job.timeout_seconds() > 0)
    found.warn(
      path + "/timeout",
      "has no effect unless the executor enforces max_completion_time");
  if (job.has_schedule()) {
    validate_schedule(job.schedule(), path + "/schedule", found);
    found.require(job.after().empty(), path + "/after",
                  "cannot be combined with a schedule");
  }
  validate_step(job, path, found);
  validate_parameters(job, job.parameters(), path + "/parameters", found);
  found.require(!job.has_origin() || job.origin().has_api(),
                path + "/origin/api", "is required");
}

void fit_into_scope(Job& job, const Job* before,
                    const service::task_scope& scope, const std::string& path,
                    findings& found) {
  auto& task = *job.mutable_task();
  if (task.role() == "*")
    task.set_role(scope.role);
  service::use_volume_role(task, scope.role, path, found);
  service::validate_scope_role(task, scope, path, found);
  if (!service::has_named_network(task))
    return;
  service::use_default_network(task, scope, path, found);
  std::vector<const service::App*> stored;
  if (before != nullptr)
    stored.push_back(&before->task());
  service::validate_network_policy(task, stored, scope.allowed_networks, path,
                                   found);
}

void validate_parameters(const Job& job, const parameter_map& given,
                         const std::string& path, findings& found,
                         const std::set<std::string>& others) {
  size_t bytes = 0;
  for (const auto& [name, value] : given) {
    auto place = (path + "/").append(name);
    found.require(job.parameters().contains(name) || others.contains(name),
                  place, "is not among the parameters of " + job.id());
    found.require(value.find('\0') == std::string::npos, place,
                  "must not contain a zero byte");
    bytes += name.size() + value.size();
  }
  found.require(bytes <= parameters_bytes_limit, path,
                "are larger than " + std::to_string(parameters_bytes_limit)
                  + " bytes");
}

} // namespace agora::jobs
