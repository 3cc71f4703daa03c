// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/model/attempt_builder.hpp"

#include "actors/frameworks/definition/docker_rules.hpp"
#include "actors/frameworks/definition/launch/app_executor.hpp"
#include "actors/frameworks/definition/launch/task_info.hpp"
#include "actors/frameworks/definition/launch/task_needs.hpp"
#include "actors/frameworks/definition/service_id.hpp"
#include "actors/frameworks/definition/shared_volumes.hpp"
#include "actors/frameworks/definition/task_files.hpp"
#include "actors/frameworks/job/model/step_values.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/sent_files.hpp"
#include "runtime/contract/task_output.hpp"
#include "runtime/validation/container_options.hpp"

namespace agora::jobs {

namespace {

void add_chronos_variables(service::task_variables& env, const Job& job,
                           const attempt_facts& facts) {
  const auto& origin = job.origin();
  env["mesos_task_id"] = facts.task_id;
  env["CHRONOS_JOB_NAME"]
    = origin.has_name() ? origin.name() : job.id().substr(1);
  env["CHRONOS_JOB_OWNER"]
    = origin.fields().contains("owner") ? origin.fields().at("owner") : "";
  env["CHRONOS_JOB_RUN_TIME"] = std::to_string(facts.planned_at);
  env["CHRONOS_JOB_RUN_ATTEMPT"] = std::to_string(facts.attempt - 1);
  service::task_variables amounts;
  service::add_resource_variables(amounts, "", job.task());
  env["CHRONOS_RESOURCE_CPU"] = amounts["CPUS"];
  env["CHRONOS_RESOURCE_MEM"] = amounts["MEM"];
  env["CHRONOS_RESOURCE_DISK"] = amounts["DISK"];
}

service::task_variables attempt_variables(const Job& job,
                                          const attempt_facts& facts) {
  const std::chrono::milliseconds planned_at{facts.planned_at};
  service::task_variables env{
    {"AGORA_JOB_ID", job.id()},
    {"AGORA_JOB_TENANT", facts.tenant},
    {"AGORA_JOB_RUN", facts.run_id},
    {"AGORA_JOB_PLANNED_AT", service::format_time(facts.planned_at)},
    // An older `agora` exits at an unknown AGORA_ variable. These three lack
    // that prefix, so an upgrade does not break the jobs that call one.
    {"JOB_PLANNED_DATE", facts.zone.format("%Y-%m-%d", planned_at)},
    {"JOB_PLANNED_LOCAL",
     facts.zone.format("%Y-%m-%dT%H:%M:%S%Ez", planned_at)},
    {"JOB_WORKFLOW", facts.workflow},
    {"AGORA_JOB_ATTEMPT", std::to_string(facts.attempt)},
    {"AGORA_JOB_INDEX", std::to_string(facts.index)},
    {"AGORA_JOB_COUNT",
     std::to_string(facts.count.value_or(index_count_of(job)))}};
  if (handles_failure(job.trigger())) {
    env["AGORA_JOB_FAILED_STEP"] = facts.failed_step;
    env["AGORA_JOB_PARENTS"]
      = facts.parent_results.empty() ? "[]" : facts.parent_results;
  }
  if (!job.has_origin())
    return env;
  if (job.origin().api() == Origin::CHRONOS) {
    add_chronos_variables(env, job, facts);
  } else {
    // Metronome launches each run as an app of Marathon.
    env["MARATHON_APP_ID"] = job.id() + "/" + facts.run_id;
    service::add_marathon_variables(env, job.task());
  }
  return env;
}

void append_arguments(service::App& task, const std::string& arguments) {
  for (const auto& word : split_words(arguments)) {
    if (!task.has_cmd()) {
      task.add_args(word);
      continue;
    }
    // After a final line break, the word would be a command.
    auto& command = *task.mutable_cmd();
    command.resize(command.find_last_not_of(" \t\r\n") + 1);
    command += " " + service::quoted_for_shell(word);
  }
}

/// The tasks of a gang need a port to reach each other.
service::App task_with_ports(const Job& job) {
  auto task = job.task();
  if (job.has_gang() && task.port_definitions().empty())
    task.add_port_definitions()->set_host_port(0);
  return task;
}

/// The job's task with the run's parameters, arguments and labels.
service::App task_of_attempt(const Job& job, const attempt_facts& facts) {
  auto task = task_with_ports(job);
  task.set_id(job.id());
  auto parameters = facts.parameters;
  parameters.insert(job.parameters().begin(), job.parameters().end());
  parameters.insert(facts.defaults.begin(), facts.defaults.end());
  for (const auto& [name, value] : parameters)
    if (!task.secret_env().contains(name))
      task.mutable_env()->insert({name, value});
  if (job.array().has_items_from())
    (*task.mutable_env())["AGORA_JOB_ITEM"]
      = array_item_of(parameters[job.array().items_from()], facts.index);
  if (!job.outputs().empty())
    (*task.mutable_labels())[task_output_label] = "true";
  for (const auto& [key, value] : facts.labels)
    (*task.mutable_labels())[key] = value;
  append_arguments(task, facts.arguments);
  return task;
}

} // namespace

uint32_t index_count_of(const Job& job) {
  return std::max({job.array().count(), job.gang(), 1U});
}

kit::task_class class_of(const Job& job) {
  return {job.task().preemptible(), job.has_gang(), job.task().priority()};
}

kit::placement_request placement_request_of(const Job& job,
                                            const std::string& home_region) {
  auto task = task_with_ports(job);
  kit::placement_request request;
  request.role = task.role();
  request.kind = class_of(job);
  request.needs = service::needs_of(task);
  request.constraints
    = kit::constraint_matcher{service::constraints_of(task), home_region};
  service::add_process_needs(task, request.features);
  service::add_network_needs(task, request.features);
  // It would otherwise run on the files of a release that was rolled back.
  if (service::has_withdrawn_uploads(task))
    request.features.features.insert(sent_files::feature);
  return request;
}

v1::Offer::Operation build_launch(const Job& job, const attempt_facts& facts,
                                  const v1::Offer& offer,
                                  const kit::allotment& given) {
  auto task = task_of_attempt(job, facts);
  auto ports = service::spread_host_ports(task, given.ports);
  auto env = attempt_variables(job, facts);
  env["HOST"] = offer.hostname();
  service::add_port_variables(env, task, ports);
  std::vector<kit::task_template> tasks(1);
  tasks[0].mounts = service::shared_links_of(task);
  auto& info = tasks[0].info = service::task_info(task, std::move(env));
  for (const auto& file : task.files())
    *info.mutable_command()->add_files() = service::static_file(file);
  info.set_name(service::reversed_name(job.id()));
  info.mutable_task_id()->set_value(facts.task_id);
  // The agent enforces it, so it holds in a partition too.
  if (job.timeout_seconds() > 0)
    info.mutable_max_completion_time()->set_nanoseconds(
      service::milliseconds_of(job.timeout_seconds()) * 1'000'000);
  service::add_ports(info, task, ports, 0, ports.size());
  // A job is no service, so DNS and balancers must not list it.
  info.clear_discovery();
  if (service::has_own_network(task))
    service::add_network(task, ports, *info.mutable_container());
  const auto& agent = offer.agent_id().value();
  if (task.has_executor())
    return service::launch_in_executor(task, facts.task_id, std::move(tasks[0]),
                                       agent, given.amount);
  // Its agent asks the registry anyway, and then reports the tag's digest.
  if (const auto& docker = task.container().docker();
      docker.force_pull_image() && has_registry_tag(docker.image()))
    info.mutable_container()->mutable_image_pin()->set_must_pull(true);
  return kit::make_launch(std::move(tasks), agent, given.amount);
}

} // namespace agora::jobs
