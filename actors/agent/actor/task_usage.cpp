// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/actor/task_usage.hpp"

#include <utility>

namespace agora {

namespace {

void send_usage(agent_ptr self, const session::ContainerList& measured) {
  const std::chrono::duration<double> clock
    = now_of(self).steady.time_since_epoch();
  std::map<std::string, session::AgentMessage> by_framework;
  for (const auto& one : measured.containers()) {
    if (!one.has_pid() || !one.has_task_id())
      continue;
    auto& task = *by_framework[one.framework_id()]
                    .mutable_usage()
                    ->mutable_usage()
                    ->add_tasks();
    const auto& used = one.statistics();
    task.mutable_task_id()->set_value(one.task_id());
    task.set_clock_seconds(clock.count());
    if (used.has_cpus_user_time_secs())
      task.set_cpu_seconds(used.cpus_user_time_secs()
                           + used.cpus_system_time_secs());
    if (used.has_mem_rss_bytes())
      task.set_mem_bytes(used.mem_rss_bytes());
    *task.mutable_unkept_paths() = one.unkept_paths();
    if (one.retains_unkept())
      task.set_retains_unkept(true);
    if (one.has_is_unwritten())
      task.set_is_unwritten(one.is_unwritten());
    if (one.has_listeners())
      *task.mutable_listeners() = one.listeners();
  }
  for (auto& [framework, message] : by_framework) {
    message.mutable_usage()->mutable_framework_id()->set_value(framework);
    send_to_master(self, std::move(message));
  }
}

void measure_waiting_tasks(agent_ptr self) {
  constexpr std::chrono::seconds usage_timeout{30};
  auto& state = self->state;
  session::ContainerRequest request;
  request.set_list(true);
  for (const auto& [key, with_listeners] : std::exchange(state.unmeasured, {}))
    if (const auto* task = state.books().tasks.find(key)) {
      request.add_only(task->container.text());
      if (with_listeners)
        request.add_with_listeners(task->container.text());
    }
  state.is_measuring = !request.only().empty();
  if (!state.is_measuring)
    return;
  self->request(state.containers, usage_timeout, std::move(request))
    .then(
      [self](const session::ContainerList& measured) {
        if (!self->state.outbox.is_full())
          send_usage(self, measured);
        measure_waiting_tasks(self);
      },
      [self](const caf::error&) {
        measure_waiting_tasks(self);
      });
}

} // namespace

void read_task_usage(agent_ptr self, const session::FrameworkUsage& request) {
  for (const auto& one : request.usage().tasks()) {
    const auto* task = self->state.books().tasks.find(
      {id_of<framework_id>(request.framework_id()),
       id_of<task_id>(one.task_id())});
    if (task != nullptr)
      self->state.unmeasured[task->key] |= one.has_listeners();
  }
  if (!self->state.is_measuring)
    measure_waiting_tasks(self);
}

void forward_use(agent_ptr self, const use_report& report) {
  constexpr size_t unsent_use_limit = size_t{1} << 20;
  auto& state = self->state;
  // Concatenated messages parse as one that has the tasks of all.
  if (state.unsent_use.size() < unsent_use_limit)
    state.unsent_use += report.bytes;
  if (state.unsent_use.empty() || !state.attached || state.outbox.is_full())
    return;
  session::AgentMessage message;
  message.set_use_report(std::exchange(state.unsent_use, {}));
  send_to_master(self, std::move(message));
}

} // namespace agora
