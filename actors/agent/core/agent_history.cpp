// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/core/agent_history.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace agora {

void outline_task(const held_task& held, session::AgentView::Task& task) {
  task.set_launched(held.phase == task_phase::launched);
  task.set_container(held.container.text());
  task.set_sandbox(held.sandbox);
  auto& summary = *task.mutable_summary();
  *summary.mutable_task_id() = held.info.task_id();
  summary.set_name(held.info.name());
  summary.mutable_framework_id()->set_value(held.key.framework.text());
  if (!held.executor.executor.empty())
    summary.mutable_executor_id()->set_value(held.executor.executor.text());
  summary.set_state(held.latest.state());
  *summary.mutable_resources() = held.info.resources();
}

void agent_history::add(const held_task& held) {
  if (held.sandbox.empty())
    return;
  // Its parts keep their memory from one task to the next.
  thread_local session::AgentView record;
  record.Clear();
  outline_task(held, *record.add_tasks());
  auto& summary = *record.mutable_tasks(0)->mutable_summary();
  summary.set_acknowledged(true);
  auto& end = *summary.mutable_status();
  end.set_state(held.latest.state());
  end.set_timestamp(held.latest.timestamp());
  if (held.latest.has_healthy())
    end.set_healthy(held.latest.healthy());
  if (held.info.has_labels())
    *summary.mutable_info()->mutable_labels() = held.info.labels();
  if (held.info.has_discovery())
    *summary.mutable_info()->mutable_discovery() = held.info.discovery();
  if (summary.has_info() && record.ByteSizeLong() > record_bytes)
    summary.clear_info();
  keep(held.key.framework, record);
}

void agent_history::add(const held_executor& held) {
  session::AgentView record;
  auto& executor = *record.add_executors();
  executor.set_container(held.container.text());
  executor.set_sandbox(held.sandbox);
  auto& info = *executor.mutable_info() = held.info;
  info.mutable_framework_id()->set_value(held.key.framework.text());
  info.clear_command();
  info.clear_container();
  info.clear_data();
  info.clear_discovery();
  if (record.ByteSizeLong() > record_bytes)
    info.clear_labels();
  keep(held.key.framework, record);
}

void agent_history::keep(const framework_id& id,
                         const session::AgentView& record) {
  auto bytes = record.SerializeAsString();
  if (bytes.size() > record_bytes)
    return;
  auto& own = frameworks_[id];
  own.last_added = ++added_;
  own.records.push_front(std::move(bytes));
  if (own.records.size() > records_limit)
    own.records.pop_back();
  if (frameworks_.size() > frameworks_limit)
    frameworks_.erase(
      std::ranges::min_element(frameworks_, {}, [](const auto& entry) {
        return entry.second.last_added;
      }));
}

void agent_history::retire(const framework_id& id, v1::FrameworkInfo info) {
  if (auto found = frameworks_.find(id); found != frameworks_.end())
    found->second.info = std::move(info);
}

void agent_history::append_to(session::AgentView& view) const {
  std::set<std::string> held;
  for (const auto& info : view.frameworks())
    held.insert(info.id().value());
  for (const auto& [id, own] : frameworks_) {
    if (!held.contains(id.text()))
      *view.add_frameworks() = own.info;
    for (const auto& record : own.records)
      view.MergeFromString(record);
  }
}

} // namespace agora
