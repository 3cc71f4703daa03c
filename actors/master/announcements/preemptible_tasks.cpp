// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/announcements/preemptible_tasks.hpp"

#include "actors/master/tasks/task_kills.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/validation/demand_limits.hpp"
#include "storage/cluster/format/record_codec.hpp"

#include <algorithm>

namespace agora {

namespace {

/// The allocator takes an executor for one more task of its group. No real
/// task has a slash in its id.
task_id executor_as_task(const agent_id& agent, const executor_id& executor) {
  return task_id{agent.text() + "/" + executor.text()};
}

/// Null unless the task has an executor that ends with its tasks.
const executor_record* transient_executor_of(const cluster_state& state,
                                             const task_record& task) {
  if (task.executor.empty())
    return nullptr;
  v1::TaskInfo info;
  if (task.group)
    info.mutable_executor()->ParseFromString(task.group->executor);
  else
    info.ParseFromString(task.task_info);
  return ends_with_tasks(info.executor()) ? state.find_executor(
           task.agent->id, {task.framework->id, task.executor_name()})
                                          : nullptr;
}

} // namespace

void announce_preemptible(master_context& context, const task_record& task) {
  if (!task.preemptible || task.terminal() || !task.agent->counted())
    return;
  preemptible_set news{task.framework->id, task.role.text(), task.agent->id,
                       task.key().task, without_shared(task.amount)};
  news.priority = task.preemptible->priority();
  news.started = task.launched_ns;
  news.grace
    = drain_time_of(task) + std::min(grace_of(task), preemption_wait_limit);
  news.ending = task.kill_requested;
  if (task.gang)
    news.group = task.gang->id();
  else if (task.group)
    news.group = "/" + std::to_string(task.group->number);
  if (const auto* executor = transient_executor_of(context.state, task)) {
    auto own = news;
    own.task = executor_as_task(news.agent, executor->id);
    own.group = news.group = own.task.text();
    own.role = executor->role.text();
    own.amount = without_shared(executor->amount);
    context.out.allocate(to_allocation_change(std::move(own)));
  }
  context.out.allocate(to_allocation_change(std::move(news)));
}

void announce_preemptibles(master_context& context,
                           const applied_entry& applied) {
  for (const auto& started : applied.started)
    announce_preemptible(context, *context.state.find_task(started.key));
  if (applied.kill)
    announce_preemptible(context, *context.state.find_task(applied.kill->key));
  for (const auto& change : applied.transitions)
    if (change.is_preemptible && change.became_terminal)
      context.out.allocate(to_allocation_change(preemptible_removed{
        change.key.framework, change.agent, change.key.task}));
  for (const auto& ended : applied.executors_ended)
    context.out.allocate(to_allocation_change(
      preemptible_removed{ended.key.framework, ended.agent,
                          executor_as_task(ended.agent, ended.key.executor)}));
}

std::chrono::nanoseconds drain_time_of(const task_record& task) {
  return std::clamp<std::chrono::nanoseconds>(
    std::chrono::nanoseconds{
      task.preemptible ? task.preemptible->drain().nanoseconds() : 0},
    {}, preemption_wait_limit);
}

std::string preemption_message(const std::string& claimant,
                               preemption_reason reason) {
  auto text = "preempted for " + claimant + ", which ";
  switch (reason) {
    case preemption_reason::below_guarantee:
      return text + "is below its guarantee";
    case preemption_reason::higher_priority:
      return text + "has a higher priority";
    case preemption_reason::not_preemptible:
      break;
  }
  return text + "is not preemptible";
}

session::PreemptionSummary summarize_victim(const task_record& task,
                                            const std::string& message) {
  session::PreemptionSummary one;
  one.mutable_framework_id()->set_value(task.framework->id.text());
  one.set_framework_name(
    std::string{cut_text(task.framework->info.name(), object_id_bytes)});
  one.mutable_task_id()->set_value(*task.id);
  one.set_task_name(std::string{cut_text(task.name.text(), object_id_bytes)});
  one.set_role(task.role.text());
  if (task.preemptible)
    one.set_priority(task.preemptible->priority());
  one.mutable_agent_id()->set_value(task.agent->id.text());
  one.set_hostname(task.agent->hostname);
  *one.mutable_resources()
    = resources_to_wire(task.amount.flattened().scalars());
  one.set_message(message);
  one.set_launched_ns(task.launched_ns);
  return one;
}

} // namespace agora
