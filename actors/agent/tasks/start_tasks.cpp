// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/tasks/start_tasks.hpp"

#include "actors/agent/executors/executor_contract.hpp"
#include "actors/agent/executors/executor_lifecycle.hpp"
#include "actors/container/container_config.hpp"

#include <cstdint>
#include <map>
#include <utility>

namespace agora {

namespace {

/// One task alone, or the tasks of one group.
void launch(agent_books& books, held_executor& executor,
            const std::vector<held_task*>& tasks, agent_effects& out) {
  if (!std::exchange(executor.used, true) && !executor.built_in())
    out.batch.put(books.keys.executor(executor.key),
                  executor.to_checkpoint().SerializeAsString());
  for (auto task : tasks)
    task->phase = task_phase::launched;
  if (executor.built_in()) {
    tasks_launch order;
    for (auto task : tasks)
      order.tasks.push_back({.info = task->info,
                             .container = task->container,
                             .sandbox = task->sandbox,
                             .group = task->group,
                             .secrets = task->secrets});
    out.now.push_back(hand_tasks{executor.key, std::move(order)});
    return;
  }
  v1::executor::Event event;
  if (tasks.front()->group == 0) {
    event.set_type(v1::executor::Event::LAUNCH);
    *event.mutable_launch()->mutable_task() = tasks.front()->info;
  } else {
    event.set_type(v1::executor::Event::LAUNCH_GROUP);
    auto group = event.mutable_launch_group()->mutable_task_group();
    for (auto task : tasks)
      *group->add_tasks() = task->info;
  }
  out.now.push_back(tell_executor{executor.key, std::move(event)});
}

/// What one executor is to launch, by group; group 0 is a list of loners.
using launch_list = std::map<uint64_t, std::vector<held_task*>>;

/// Gives a custom executor's container room for its tasks.
void resize_executor(agent_books& books, held_executor& executor,
                     agent_effects& out) {
  if (!executor.wants_isolation.value_or(true)
      && books.options.isolation.mode() != "strict")
    return;
  auto config = executor_process(books, executor).config;
  const auto& limits = config->resources;
  if (executor.memory_limit != limits.memory_limit
      || executor.disk_limit != limits.disk) {
    executor.memory_limit = limits.memory_limit;
    executor.disk_limit = limits.disk;
    out.batch.put(books.keys.executor(executor.key),
                  executor.to_checkpoint().SerializeAsString());
  }
  out.now.push_back(container_resize{executor.container, std::move(config)});
}

void launch_all(agent_books& books, held_executor& executor,
                const launch_list& list, agent_effects& out) {
  if (!executor.built_in() && !list.empty())
    resize_executor(books, executor, out);
  for (auto& [group, tasks] : list) {
    if (group != 0)
      launch(books, executor, tasks, out);
    else
      for (auto task : tasks)
        launch(books, executor, {task}, out);
  }
}

void ask_for(agent_books& books, held_executor& executor, agent_effects& out) {
  if (executor.asked)
    return;
  executor.asked = true;
  if (executor.built_in())
    out.now.push_back(spawn_executor{executor.key});
  else {
    auto start = executor_process(books, executor);
    executor.wants_isolation = start.config->wants_isolation;
    out.now.push_back(start_process{std::move(start)});
  }
}

} // namespace

bool takes_tasks(const held_executor& executor) {
  return executor.phase != executor_phase::ending
         && executor.phase != executor_phase::draining;
}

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
      books.record(*task, std::move(task->refusal), out);
      continue;
    }
    auto executor = books.executors.find(task->executor);
    if (task->kill_requested_ns != 0) {
      books.record(
        *task,
        books.make_status(*task, v1::TASK_KILLED,
                          v1::TaskStatus::REASON_TASK_KILLED_DURING_LAUNCH,
                          "killed before it was started", now),
        out);
      continue;
    }
    if (executor == nullptr || !takes_tasks(*executor)
        || (!executor->built_in() && executor->container != task->container)) {
      books.record(*task,
                   books.make_status(*task, dropped_state(books, key.framework),
                                     v1::TaskStatus::REASON_EXECUTOR_TERMINATED,
                                     "executor '"
                                       + task->executor.executor.text()
                                       + "' ended before it got the task",
                                     now),
                   out);
      continue;
    }
    ask_for(books, *executor, out);
    if (executor->reachable())
      ready[executor->key][task->group].push_back(task);
  }
  for (auto& [key, list] : ready)
    launch_all(books, *books.executors.find(key), list, out);
  for (auto& key : touched)
    end_unneeded_executor(books, key, now, out);
}

void launch_waiting(agent_books& books, held_executor& executor,
                    agent_effects& out) {
  launch_list list;
  for (auto task : books.tasks.of_executor(executor.key))
    if (task->phase == task_phase::waiting && !task->ended())
      list[task->group].push_back(task);
  launch_all(books, executor, list, out);
}

void restart_unstarted(agent_books& books, held_task& task,
                       agent_effects& out) {
  out.stored.push_back(
    forget_containers{containers_forget{{task.container}, {}}});
  task.container = books.next_container();
  task.sandbox = sandbox_path(books, task.key.framework, task.key.task.text(),
                              task.container);
  task.phase = task_phase::storing;
  books.store_change(task, out);
  out.stored.push_back(start_tasks{{task.key}});
}

} // namespace agora
