// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/definition/launch/task_info.hpp"

#include "actors/frameworks/definition/app_parameters.hpp"
#include "actors/frameworks/definition/container_codec.hpp"
#include "actors/frameworks/definition/docker_rules.hpp"
#include "actors/frameworks/definition/service_id.hpp"
#include "actors/scheduler/scheduler_calls.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/assigned_ports.hpp"

#include <algorithm>
#include <limits>

namespace agora::service {

namespace {

v1::CommandInfo task_command(const App& app, task_variables env) {
  auto command = command_info(app.cmd(), app.args());
  // The arguments are those of the image's entrypoint.
  if (has_image(app) && !app.has_cmd()) {
    command.set_shell(false);
    command.clear_value();
  }
  if (!app.user().empty())
    command.set_user(app.user());
  for (const auto& variable : app.env())
    env[variable.first] = variable.second;
  for (const auto& [name, key] : app.secret_env()) {
    env.erase(name);
    auto& variable = *command.mutable_environment()->add_variables();
    variable.set_name(name);
    variable.set_type(v1::Environment::Variable::SECRET);
    *variable.mutable_secret() = secret_reference(app, key);
  }
  for (auto& [name, value] : env) {
    auto& variable = *command.mutable_environment()->add_variables();
    variable.set_name(name);
    variable.set_value(std::move(value));
  }
  for (const auto& step : app.init()) {
    auto& words = *command.add_init()->mutable_arguments() = step.args();
    if (words.empty())
      for (const auto* word : {"/bin/sh", "-c", step.cmd().c_str()})
        words.Add(word);
  }
  for (const auto& artifact : app.fetch()) {
    auto& uri = *command.add_uris();
    uri.set_value(artifact.uri());
    uri.set_extract(artifact.extract());
    uri.set_executable(artifact.executable());
    uri.set_cache(artifact.cache());
    if (!artifact.dest_path().empty())
      uri.set_output_file(artifact.dest_path());
  }
  return command;
}

v1::Labels
labels_of(const google::protobuf::Map<std::string, std::string>& from) {
  v1::Labels labels;
  for (const auto& [key, value] : task_variables(from.begin(), from.end())) {
    auto& label = *labels.add_labels();
    label.set_key(key);
    label.set_value(value);
  }
  return labels;
}

/// On a named network, Marathon's labels tell tools which kind of port it is.
v1::Port discovery_port(const App& app, const port_list& host_ports,
                        int index) {
  const auto& definition = app.port_definitions(index);
  auto labels = definition.labels();
  v1::Port port;
  port.set_number(host_ports[index]);
  if (!takes_host_port(app, index)) {
    port.set_number(inner_port(app, host_ports, index));
    labels["network-scope"] = "container";
    labels["network-name"] = definition.network_names().empty()
                               ? routed_network(app)
                               : definition.network_names(0);
  } else if (has_named_network(app)) {
    labels["network-scope"] = "host";
  }
  port.set_protocol(definition.protocol());
  if (definition.has_name())
    port.set_name(definition.name());
  if (!labels.empty())
    *port.mutable_labels() = labels_of(labels);
  return port;
}

void add_limits(v1::TaskInfo& task, const ResourceLimits& limits) {
  auto add = [&](const char* name, double limit) {
    (*task.mutable_limits())[name].set_value(
      limit > 0 ? limit : std::numeric_limits<double>::infinity());
  };
  if (limits.has_cpus())
    add("cpus", limits.cpus());
  if (limits.has_mem())
    add("mem", limits.mem());
}

} // namespace

v1::CommandInfo
command_info(const std::string& shell,
             const google::protobuf::RepeatedPtrField<std::string>& words) {
  v1::CommandInfo command;
  command.set_shell(words.empty());
  command.set_value(words.empty() ? shell : words[0]);
  *command.mutable_arguments() = words;
  return command;
}

void add_scalar(google::protobuf::RepeatedPtrField<v1::Resource>& list,
                const char* name, double amount) {
  if (amount > 0)
    *list.Add() = calls::scalar(name, amount);
}

v1::TaskInfo task_info(const App& app, task_variables env) {
  v1::TaskInfo task;
  if (auto container = container_info(app); container.has_type())
    *task.mutable_container() = std::move(container);
  if (app.has_docker_rules())
    keep_named_variables(app, env,
                         *task.mutable_container()->mutable_docker_rules());
  name_withdrawn_uploads(app, env);
  *task.mutable_command() = task_command(app, std::move(env));
  add_scalar(*task.mutable_resources(), "cpus", app.cpus());
  add_scalar(*task.mutable_resources(), "mem", app.mem());
  add_scalar(*task.mutable_resources(), "disk", app.disk());
  add_scalar(*task.mutable_resources(), "gpus", app.gpus());
  add_limits(task, limits_of(app));
  if (app.preemptible())
    task.mutable_preemptible()->set_priority(app.priority());
  if (!app.labels().empty())
    *task.mutable_labels() = labels_of(app.labels());
  if (app.has_task_kill_grace_period_seconds())
    task.mutable_kill_policy()->mutable_grace_period()->set_nanoseconds(
      milliseconds_of(app.task_kill_grace_period_seconds()) * 1'000'000);
  return task;
}

void add_ports(v1::TaskInfo& task, const App& app, const port_list& host_ports,
               int first, int count) {
  v1::Resource resource;
  resource.set_name("ports");
  resource.set_type(v1::Value::RANGES);
  auto& ranges = *resource.mutable_ranges();
  std::vector<std::string> assigned;
  for (int i = first; i < first + count; ++i) {
    // A host port may be mapped for TCP, and again for UDP.
    if (takes_host_port(app, i)
        && std::ranges::count(ranges.range(), host_ports[i],
                              &v1::Value::Range::begin)
             == 0) {
      auto& range = *ranges.add_range();
      range.set_begin(host_ports[i]);
      range.set_end(host_ports[i]);
      if (!names_host_port(app, app.port_definitions(i)))
        assigned.push_back(std::to_string(host_ports[i]));
    }
    *task.mutable_discovery()->mutable_ports()->add_ports()
      = discovery_port(app, host_ports, i);
  }
  if (!ranges.range().empty())
    *task.add_resources() = std::move(resource);
  if (assigned.empty())
    return;
  auto& label = *task.mutable_labels()->add_labels();
  label.set_key(assigned_ports_label);
  label.set_value(join_words(assigned, ","));
}

std::string reversed_name(const std::string& id) {
  auto name = id.substr(id.rfind('/') + 1);
  return parent_of(id) == "/" ? name
                              : name + "." + reversed_name(parent_of(id));
}

} // namespace agora::service
