// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/core/task_checks.hpp"

#include "actors/agent/core/executor_contract.hpp"
#include "actors/agent/health/check_addresses.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "actors/container/container_config.hpp"

#include <algorithm>
#include <utility>

namespace agora {

namespace {

bool has_checks(const v1::TaskInfo& info) {
  return info.has_health_check() || info.has_check();
}

/// Of the container that the task runs in.
container_config_ptr config_of(agent_books& books, const held_task& task) {
  const auto* executor = books.executors.find(task.executor);
  if (executor != nullptr && !executor->built_in())
    return executor_process(books, *executor).config;
  return configure_task(books.frameworks[task.key.framework],
                        executor != nullptr
                          ? executor->info
                          : v1::ExecutorInfo::default_instance(),
                        task.info, {}, task.container, task.sandbox)
    .config;
}

container_start check_context(agent_books& books, const held_task& task) {
  const auto* executor = books.executors.find(task.executor);
  auto is_custom = executor != nullptr && !executor->built_in();
  const auto& command
    = is_custom ? executor->info.command() : task.info.command();
  container_start context;
  context.container = books.next_container();
  context.parent = is_custom ? executor->container : task.container;
  context.sandbox = is_custom ? executor->sandbox.native() : task.sandbox;
  context.user = command.has_user()
                   ? command.user()
                   : books.frameworks[task.key.framework].user();
  context.environment = {{"AGORA_FRAMEWORK_ID", task.key.framework.text()},
                         {"AGORA_TASK_ID", task.key.task.text()},
                         {"MESOS_SANDBOX", context.sandbox.string()},
                         {"MESOS_TASK_ID", task.key.task.text()}};
  for (const auto& variable : command.environment().variables())
    // It inherits secrets from its container.
    if (!variable.has_secret())
      context.environment.emplace_back(variable.name(), variable.value());
  return context;
}

void start_checks(agent_books& books, held_task& task,
                  const v1::TaskStatus& latest,
                  std::chrono::nanoseconds ran_for, agent_effects& out) {
  task.is_checked = true;
  checks_start start;
  start.task = task.key;
  if (task.info.has_health_check())
    start.health_checks.push_back(task.info.health_check());
  for (const auto& check : task.info.more_health_checks())
    start.health_checks.push_back(check);
  if (task.info.has_check())
    start.check = task.info.check();
  start.context = check_context(books, task);
  auto config = config_of(books, task);
  // An image may have no shell, and its working directory is not the sandbox.
  if (!config->options.image.empty())
    start.context.log_file = "check";
  if (config->options.network != network_mode::host)
    start.network_namespace
      = group_directory(books.options.work_dir, config->group) / "net";
  if (config->options.network == network_mode::named)
    start.addresses = addresses_to_check(task.info, latest.container_status());
  // Checks written for Mesos rely on loopback. An app that listens only there
  // must fail, or it would replace instances that balancers can reach.
  if (!start.addresses.empty()
      && books.capable(task.key.framework,
                       v1::FrameworkInfo::Capability::MESOS_COMPATIBLE))
    start.addresses.insert(start.addresses.end(), {"127.0.0.1", "::1"});
  start.ran_for = ran_for;
  start.exclusive_ports = !config->exclusive_ports.empty();
  if (latest.has_healthy())
    start.healthy = latest.healthy();
  start.check_status = latest.check_status();
  out.now.emplace_back(std::move(start));
}

v1::CheckStatusInfo empty_check_status(v1::CheckInfo::Type type) {
  v1::CheckStatusInfo empty;
  empty.set_type(type);
  if (type == v1::CheckInfo::COMMAND)
    empty.mutable_command();
  else if (type == v1::CheckInfo::HTTP)
    empty.mutable_http();
  else
    empty.mutable_tcp();
  return empty;
}

/// Later updates replace the one whose timestamp says when the task started.
void store_running_since(agent_books& books, held_task& task,
                         const v1::TaskStatus& running, agent_effects& out) {
  task.running_since_ns
    = static_cast<int64_t>(std::clamp(running.timestamp(), 0.0, 9e9) * 1e9);
  books.store_change(task, out);
}

} // namespace

void follow_checks(agent_books& books, held_task& task, v1::TaskStatus& update,
                   agent_effects& out) {
  if (!has_checks(task.info)) {
    if (update.state() == v1::TASK_RUNNING && task.running_since_ns == 0
        && task.info.has_max_completion_time())
      store_running_since(books, task, update, out);
    return;
  }
  if (!update.has_healthy() && task.latest.has_healthy())
    update.set_healthy(task.latest.healthy());
  if (!update.has_check_status() && task.info.has_check())
    *update.mutable_check_status()
      = task.latest.has_check_status()
          ? task.latest.check_status()
          : empty_check_status(task.info.check().type());
  if (update.state() == v1::TASK_RUNNING && !task.is_checked) {
    store_running_since(books, task, update, out);
    start_checks(books, task, update, {}, out);
  } else if (update.state() != v1::TASK_RUNNING
             && std::exchange(task.is_checked, false)) {
    out.now.emplace_back(checks_stop{task.key});
  }
}

void resume_checks(agent_books& books, held_task& task, moment now,
                   agent_effects& out) {
  if (!has_checks(task.info) || task.latest.state() != v1::TASK_RUNNING)
    return;
  auto ran_for = task.running_since_ns == 0
                   ? 0
                   : to_nanoseconds(now.wall) - task.running_since_ns;
  start_checks(books, task, task.latest,
               std::chrono::nanoseconds{std::max<int64_t>(ran_for, 0)}, out);
}

} // namespace agora
