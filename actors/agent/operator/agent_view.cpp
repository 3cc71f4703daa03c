// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/operator/agent_view.hpp"

namespace agora {

session::AgentView view_of(const agent_books& books) {
  session::AgentView view;
  *view.mutable_info() = books.options.info;
  view.mutable_info()->mutable_id()->set_value(books.identity.agent_id());
  for (const auto& [id, info] : books.frameworks)
    *view.add_frameworks() = info;
  for (const auto& [key, held] : books.executors.all()) {
    if (held.kind == executor_kind::command)
      continue;
    auto& executor = *view.add_executors();
    *executor.mutable_info() = held.info;
    executor.mutable_info()->mutable_framework_id()->set_value(
      key.framework.text());
    executor.set_subscribed(held.reachable());
    executor.set_container(held.container.text());
    executor.set_sandbox(held.sandbox);
  }
  books.tasks.for_each([&](const held_task& held) {
    auto& task = *view.add_tasks();
    task.set_launched(held.phase == task_phase::launched);
    task.set_container(held.container.text());
    task.set_sandbox(held.sandbox);
    auto& summary = *task.mutable_summary();
    *summary.mutable_task_id() = held.info.task_id();
    summary.set_name(held.info.name());
    summary.mutable_framework_id()->set_value(held.key.framework.text());
    *summary.mutable_agent_id() = view.info().id();
    if (!held.executor.executor.empty())
      summary.mutable_executor_id()->set_value(held.executor.executor.text());
    summary.set_state(held.latest.state());
    *summary.mutable_status() = held.latest;
    *summary.mutable_resources() = held.info.resources();
    *summary.mutable_info() = held.info;
    summary.mutable_info()->clear_data();
  });
  return view;
}

} // namespace agora
