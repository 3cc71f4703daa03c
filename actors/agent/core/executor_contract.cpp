// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/core/executor_contract.hpp"

#include "actors/agent/core/gpu_assignment.hpp"
#include "actors/container/container_config.hpp"
#include "runtime/security/access_guard.hpp"
#include "runtime/security/client_credentials.hpp"
#include "runtime/security/cluster_key.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "runtime/validation/mesos_rules.hpp"

#include <algorithm>
#include <string>

namespace agora {

namespace {

/// As the field's executors read durations.
std::string seconds_text(std::chrono::nanoseconds span) {
  auto whole = std::chrono::duration_cast<std::chrono::seconds>(span).count();
  return std::to_string(whole) + "secs";
}

const v1::FrameworkInfo& framework_of(const agent_books& books,
                                      const held_executor& executor) {
  auto found = books.frameworks.find(executor.key.framework);
  return found == books.frameworks.end() ? v1::FrameworkInfo::default_instance()
                                         : found->second;
}

/// A lower limit would kill it for what its earlier tasks have left. Under a
/// quota the limit must fall all the same: their share is given out again.
container_config_ptr with_earlier_limits(container_config config,
                                         const held_executor& executor) {
  auto& limits = config.resources;
  config.wants_isolation
    = executor.wants_isolation.value_or(config.wants_isolation);
  if (executor.memory_limit && limits.memory_limit != 0
      && !config.confinement.caps_memory())
    limits.memory_limit
      = *executor.memory_limit == 0
          ? 0
          : std::max(limits.memory_limit, *executor.memory_limit);
  if (!config.confinement.has_disk_role())
    limits.disk = std::max(limits.disk, executor.disk_limit);
  return std::make_shared<container_config>(std::move(config));
}

/// Where the variables of Mesos differ from those of Agora's own frameworks.
void use_mesos_variables(const agent_books& books,
                         const held_executor& executor,
                         container_start& start) {
  auto set = [&](const std::string& name, std::string value) {
    std::erase_if(start.environment, [&](const auto& variable) {
      return variable.first == name;
    });
    start.environment.emplace_back(name, std::move(value));
  };
  auto endpoint = to_string(books.options.http_address);
  auto grace = std::chrono::duration_cast<std::chrono::milliseconds>(
    shutdown_grace(books, executor));
  set("LIBPROCESS_PORT", "0");
  set("MESOS_AGENT_ENDPOINT", endpoint);
  set("MESOS_CHECKPOINT",
      framework_of(books, executor).checkpoint() ? "1" : "0");
  set("MESOS_HTTP_COMMAND_EXECUTOR", "0");
  set("MESOS_SLAVE_PID", "slave(1)@" + endpoint);
  if (grace.count() % 1000 != 0)
    set("MESOS_EXECUTOR_SHUTDOWN_GRACE_PERIOD",
        std::to_string(grace.count()) + "ms");
  const auto& own = start.command.environment().variables();
  if (!books.options.java_library.empty()
      && std::ranges::count(own, "MESOS_NATIVE_JAVA_LIBRARY",
                            &v1::Environment::Variable::name)
           == 0)
    set("MESOS_NATIVE_JAVA_LIBRARY", books.options.java_library);
}

void add_token(const agent_options& options, const held_executor& executor,
               container_start& start) {
  session::Principal claims;
  claims.set_level(session::Principal::EXECUTOR);
  claims.set_name("executor " + executor.key.executor.text());
  claims.set_container_id(executor.container.text());
  auto token = sign_token(options.executor_key, claims);
  start.environment.insert(
    start.environment.end(),
    {{"AGORA_EXECUTOR_TOKEN", token},
     {"MESOS_EXECUTOR_AUTHENTICATION_TOKEN", token},
     {ca_text_variable, options.guard->options().tls->material().ca}});
}

} // namespace

container_start executor_process(const agent_books& books,
                                 const held_executor& executor) {
  auto start = configure_executor(framework_of(books, executor), executor.info,
                                  books.tasks.unended_of(executor.key),
                                  books.identity.agent_id(), executor.container,
                                  executor.sandbox, executor.confinement);
  auto config = *start.config;
  config.gpus = gpus_of(books, executor);
  config.takes_gpus = executor.takes_gpus;
  start.config = with_earlier_limits(std::move(config), executor);
  auto& timeouts = books.options.timeouts;
  auto agent = to_string(books.options.own_address);
  start.environment.insert(
    start.environment.end(),
    {
      {"AGORA_AGENT", agent},
      {"AGORA_EXECUTOR_ID", executor.key.executor.text()},
      {"MESOS_AGENT_ENDPOINT", agent},
      {"MESOS_CHECKPOINT", "1"},
      {"MESOS_EXECUTOR_SHUTDOWN_GRACE_PERIOD",
       seconds_text(shutdown_grace(books, executor))},
      {"MESOS_RECOVERY_TIMEOUT", seconds_text(timeouts.executor_recovery)},
      {"MESOS_SUBSCRIPTION_BACKOFF_MAX", "2secs"},
    });
  start.secrets = executor.secrets;
  if (executor.has_token && books.options.guard)
    add_token(books.options, executor, start);
  if (executor.info.dedicated()
      || is_mesos_compatible(framework_of(books, executor)))
    use_mesos_variables(books, executor, start);
  return start;
}

v1::executor::Event subscribed_event(const agent_books& books,
                                     const held_executor& executor) {
  v1::executor::Event event;
  event.set_type(v1::executor::Event::SUBSCRIBED);
  auto subscribed = event.mutable_subscribed();
  *subscribed->mutable_executor_info() = executor.info;
  *subscribed->mutable_framework_info() = framework_of(books, executor);
  *subscribed->mutable_agent_info() = books.options.info;
  subscribed->mutable_agent_info()->mutable_id()->set_value(
    books.identity.agent_id());
  if (executor.info.dedicated())
    clear_extension_fields(event);
  if ((executor.info.dedicated()
       || is_mesos_compatible(subscribed->framework_info()))
      && !executor.built_in()) {
    strip_extensions(*subscribed->mutable_framework_info());
    subscribed->mutable_executor_info()->mutable_framework_id()->set_value(
      executor.key.framework.text());
    subscribed->mutable_agent_info()->set_port(books.options.http_address.port);
  }
  if (!executor.container.empty())
    subscribed->mutable_container_id()->set_value(executor.container.text());
  return event;
}

std::chrono::nanoseconds shutdown_grace(const agent_books& books,
                                        const held_executor& executor) {
  auto& info = executor.info;
  if (info.has_shutdown_grace_period()
      && info.shutdown_grace_period().nanoseconds() >= 0)
    return std::min(
      std::chrono::nanoseconds{info.shutdown_grace_period().nanoseconds()},
      std::chrono::nanoseconds{longest_grace});
  return books.options.timeouts.executor_shutdown_grace;
}

} // namespace agora
