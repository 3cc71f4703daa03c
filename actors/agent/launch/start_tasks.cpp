// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/launch/start_tasks.hpp"

#include "actors/agent/core/gpu_assignment.hpp"
#include "actors/agent/executors/executor_lifecycle.hpp"
#include "actors/agent/tasks/kill_tasks.hpp"
#include "runtime/contract/assigned_ports.hpp"
#include "runtime/contract/task_output.hpp"
#include "runtime/validation/mesos_rules.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <utility>

namespace agora {

namespace {

/// What one executor is to launch, by group; group 0 is a list of loners.
using launch_list = std::map<uint64_t, std::vector<held_task*>>;

task_launch launch_of(held_task& task, const held_executor& executor) {
  // Labels are much of a task's copy, and a built-in executor reads only two.
  auto* labels = task.info.has_labels() ? task.info.release_labels() : nullptr;
  task_launch launch{task.info, task.container, task.sandbox};
  task.info.set_allocated_labels(labels);
  if (has_output_file(task.info))
    launch.info.mutable_labels()->add_labels()->set_key(task_output_label);
  for (const auto& label : task.info.labels().labels())
    if (label.key() == assigned_ports_label)
      *launch.info.mutable_labels()->add_labels() = label;
  launch.group = task.group;
  launch.secrets = task.secrets;
  launch.gpus = gpus_of(task, &executor);
  if (auto ran_for = std::exchange(task.ran_before, std::nullopt)) {
    launch.reattach = true;
    launch.reported = task.latest.state();
    launch.ran_for = *ran_for;
  }
  return launch;
}

/// Mesos' executors may refuse a field that they do not know.
v1::TaskInfo for_executor(const held_task& task) {
  auto info = task.info;
  if (!task.gpus.empty())
    set_gpu_label(task.gpus, *info.mutable_labels());
  info.clear_confinement();
  info.clear_volume_data();
  // It describes the tenants above its own.
  info.clear_origin();
  if (info.executor().dedicated())
    clear_extension_fields(info);
  return info;
}

/// One task alone, the tasks of one group, or any for a built-in executor.
agent_effect launch_message(const held_executor& executor,
                            std::span<held_task* const> tasks) {
  if (executor.built_in()) {
    hand_tasks order{executor.key, {}};
    order.launch.tasks.reserve(tasks.size());
    for (auto task : tasks)
      order.launch.tasks.push_back(launch_of(*task, executor));
    return order;
  }
  v1::executor::Event event;
  if (tasks.front()->group == 0) {
    event.set_type(v1::executor::Event::LAUNCH);
    *event.mutable_launch()->mutable_task() = for_executor(*tasks.front());
  } else {
    event.set_type(v1::executor::Event::LAUNCH_GROUP);
    auto group = event.mutable_launch_group()->mutable_task_group();
    for (auto task : tasks)
      *group->add_tasks() = for_executor(*task);
  }
  return tell_executor{executor.key, std::move(event)};
}

/// Every task reaches its executor here: new, recovered or launched again.
void hand_over(agent_books& books, held_executor& executor,
               const launch_list& list, agent_effects& out) {
  if (!list.empty())
    prepare_for_tasks(books, executor, out);
  for (auto& [group, tasks] : list) {
    auto is_batch = group != 0 || executor.built_in();
    for (auto task : tasks) {
      task->phase = task_phase::launched;
      if (!is_batch)
        out.now.push_back(launch_message(executor, {&task, 1}));
    }
    if (is_batch)
      out.now.push_back(launch_message(executor, tasks));
  }
}

} // namespace

v1::TaskState dropped_state(bool partition_aware) {
  return partition_aware ? v1::TASK_DROPPED : v1::TASK_LOST;
}

v1::TaskState dropped_state(const agent_books& books,
                            const framework_id& framework) {
  return dropped_state(
    books.capable(framework, v1::FrameworkInfo::Capability::PARTITION_AWARE));
}

void start_stored_tasks(agent_books& books, const std::vector<task_key>& tasks,
                        moment now, agent_effects& out) {
  std::map<executor_key, launch_list> ready;
  std::set<executor_key> touched;
  for (auto& key : tasks) {
    auto task = books.tasks.find(key);
    if (task == nullptr || task->phase != task_phase::storing)
      continue;
    task->phase = task_phase::waiting;
    task->stored = true;
    touched.insert(task->executor);
    if (task->refused()) {
      books.record(*task, std::exchange(task->refusal, {}), out);
      continue;
    }
    auto executor = books.executors.find(task->executor);
    if (task->kill_requested_ns != 0) {
      books.end(*task, v1::TASK_KILLED,
                v1::TaskStatus::REASON_TASK_KILLED_DURING_LAUNCH,
                "killed before it was started", now, out);
      continue;
    }
    if (executor == nullptr || !executor->takes_tasks()
        || (!executor->built_in() && executor->container != task->container)) {
      books.end(*task, dropped_state(books, key.framework),
                v1::TaskStatus::REASON_EXECUTOR_TERMINATED,
                "executor '" + task->executor.executor.text()
                  + "' ended before it got the task",
                now, out);
      continue;
    }
    start_executor(books, *executor, out);
    if (executor->reachable())
      ready[executor->key][task->group].push_back(task);
  }
  for (auto& [key, list] : ready)
    hand_over(books, *books.executors.find(key), list, out);
  for (auto& key : touched)
    end_unneeded_executor(books, key, out);
}

void launch_waiting(agent_books& books, held_executor& executor,
                    agent_effects& out) {
  launch_list list;
  for (auto task : books.tasks.of_executor(executor.key))
    if (task->phase == task_phase::waiting && !task->ended())
      list[task->group].push_back(task);
  hand_over(books, executor, list, out);
}

void restart_unstarted(agent_books& books, held_task& task,
                       agent_effects& out) {
  out.stored.push_back(containers_forget{{task.container}, {}});
  books.place(task);
  task.phase = task_phase::storing;
  books.store_change(task, out);
  out.stored.push_back(start_tasks{{task.key}});
}

void requeue_lost_launches(agent_books& books, const executor_key& key,
                           const v1::executor::Call::Subscribe& claim,
                           moment now, agent_effects& out) {
  std::set<std::string> known;
  for (auto& task : claim.unacknowledged_tasks())
    known.insert(task.task_id().value());
  for (auto task : books.tasks.of_executor(key))
    if (task->phase == task_phase::launched
        && task->latest.state() == v1::TASK_STAGING
        && !known.contains(task->key.task.text())) {
      task->phase = task_phase::waiting;
      if (task->kill_requested_ns != 0)
        kill_undelivered(books, *task, now, out);
    }
}

bool restart_unstarted(agent_books& books, held_executor& executor, moment now,
                       agent_effects& out) {
  auto tasks = books.tasks.of_executor(executor.key);
  for (auto task : tasks)
    if (!task->ended() && task->phase != task_phase::storing
        && task->kill_requested_ns != 0)
      kill_undelivered(books, *task, now, out);
  std::erase_if(tasks, std::mem_fn(&held_task::ended));
  if (tasks.empty())
    return false;
  restart_executor(books, executor, out);
  for (auto task : tasks) {
    if (task->phase == task_phase::launched)
      task->phase = task_phase::waiting;
    task->container = executor.container;
    task->sandbox = executor.sandbox;
    books.store_change(*task, out);
  }
  return true;
}

} // namespace agora
