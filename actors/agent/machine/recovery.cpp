// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/machine/recovery.hpp"

#include "actors/agent/core/executor_contract.hpp"
#include "actors/agent/core/task_checks.hpp"
#include "actors/agent/executors/executor_lifecycle.hpp"
#include "actors/agent/launch/start_tasks.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "actors/agent/tasks/kill_tasks.hpp"
#include "actors/agent/tasks/task_statuses.hpp"
#include "runtime/security/access_guard.hpp"
#include "runtime/resources/tag_codec.hpp"
#include "runtime/security/crypto.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace agora {

namespace {

void take_stored(held_task& task, const v1::TaskStatus& status) {
  if (status.source() == v1::TaskStatus::SOURCE_EXECUTOR
      && !task.executor.executor.empty())
    remember_update(task, {status.uuid(), status.uuid(), status.state()});
  task.latest = status;
}

void recover_executors(agent_books& books,
                       std::vector<checkpoint::ExecutorCheckpoint>& records,
                       bool rebooted, moment now, agent_effects& out) {
  for (auto& record : records) {
    held_executor executor;
    executor.info = std::move(*record.mutable_info());
    executor.key = {framework_id{record.framework_id()},
                    id_of<executor_id>(executor.info.executor_id())};
    executor.container = container_id{record.container_id()};
    executor.sandbox
      = relocated_sandbox(books.options.work_dir, record.sandbox());
    executor.kind = executor.container.empty() ? executor_kind::group
                                               : executor_kind::custom;
    executor.gpus = {record.gpus().begin(), record.gpus().end()};
    executor.takes_gpus = record.takes_gpus();
    executor.first_launch = launch_id_of(record.first_launch());
    if (record.is_token_revoked() && books.options.guard)
      books.options.guard->revoke_executor(executor.container.text());
    if (executor.kind == executor_kind::group) {
      executor.phase = executor_phase::subscribed;
    } else if (rebooted) {
      out.batch.erase(books.keys.executor(executor.key));
      out.stored.push_back(
        containers_forget{{executor.container},
                          {executor.sandbox},
                          record.confinement().disk_role()});
      continue;
    } else {
      executor.asked = true;
      executor.used = record.used();
      executor.has_token = record.has_token();
      executor.is_token_revoked = record.is_token_revoked();
      executor.confinement = record.confinement();
      if (record.has_wants_isolation())
        executor.wants_isolation = record.wants_isolation();
      if (record.has_memory_limit())
        executor.memory_limit = record.memory_limit();
      executor.disk_limit = record.disk_limit();
      executor.recovered = true;
      executor.deadline
        = now.steady + books.options.timeouts.executor_reregistration;
      executor.shutdown_requested_ns = record.shutdown_requested_ns();
      if (executor.shutdown_requested_ns != 0)
        begin_end(books, executor, now);
      out.now.push_back(
        container_reattach{executor.container, executor.sandbox, executor.used,
                           volumes_in(executor.info.resources()),
                           executor_process(books, executor).config});
    }
    books.executors.insert(std::move(executor));
  }
}

/// What runs comes last: it may have got the port of a task that has ended.
void recover_ports(agent_books& books) {
  for (auto ended : {true, false})
    books.tasks.for_each([&](const held_task& task) {
      if (task.ended() == ended)
        books.ports.add(task);
    });
  for (const auto& [key, executor] : books.executors.all())
    books.ports.release(executor.info.resources());
}

/// For how long a task has been in its state, as the wall clock has it: the
/// only clock that a restart, and the disk, let through.
std::chrono::nanoseconds time_since(const held_task& task, moment now) {
  auto since = task.running_since_ns != 0
                 ? static_cast<double>(task.running_since_ns) / 1e9
                 : task.latest.timestamp();
  if (!(since > 0))
    return {};
  auto seconds = static_cast<double>(to_nanoseconds(now.wall)) / 1e9 - since;
  // Within what a count of nanoseconds holds.
  constexpr double longest = 1e9;
  return std::chrono::nanoseconds{
    static_cast<int64_t>(std::clamp(seconds, 0.0, longest) * 1e9)};
}

void resume_in_built_in(agent_books& books, held_task& task, moment now,
                        agent_effects& out) {
  auto& executor = ensure_executor(books, task.executor, executor_kind::command,
                                   nullptr, {}, task.launch, out);
  start_executor(books, executor, out);
  task.phase = task_phase::waiting;
  task.ran_before = time_since(task, now);
}

void recover_task(agent_books& books, held_task& task, bool rebooted,
                  moment now, agent_effects& out) {
  task.phase = task_phase::launched;
  auto executor = books.executors.find(task.executor);
  auto custom = executor != nullptr && !executor->built_in();
  // The containerizer will not see these containers, and so not their role.
  if (const auto& role = task.info.confinement().disk_role();
      !role.empty() && !custom && (rebooted || task.ended())
      && !task.container.empty())
    out.now.push_back(containers_forget{{}, {task.sandbox}, role});
  if (task.ended()) {
    // A custom executor's container is its own, and may well be running.
    if (!custom)
      out.now.push_back(containers_forget{{task.container}, {task.sandbox}});
    return;
  }
  auto fail_with = [&](v1::TaskStatus::Reason reason, std::string text) {
    books.end(task, v1::TASK_FAILED, reason, std::move(text), now, out);
  };
  if (rebooted)
    fail_with(v1::TaskStatus::REASON_AGENT_RESTARTED,
              "the machine was rebooted");
  else if (executor == nullptr && !task.executor.executor.empty())
    fail_with(v1::TaskStatus::REASON_EXECUTOR_TERMINATED,
              "the executor ended while the agent was away");
  else if (task.container.empty() && !custom)
    // It was found invalid; its status got lost with the earlier process.
    fail_with(v1::TaskStatus::REASON_AGENT_RESTARTED,
              "the agent was restarted before it could start the task");
  else if (!custom)
    resume_in_built_in(books, task, now, out);
}

} // namespace

void recover_agent(agent_books& books, agent_checkpoint stored,
                   const std::string& random, const std::string& boot_id,
                   moment now, agent_effects& out) {
  auto& identity = books.identity;
  identity = std::move(stored.identity);
  auto rebooted = identity.has_boot_id() && identity.boot_id() != boot_id;
  if (identity.uid().empty())
    identity.set_uid(encode_hex(random));
  identity.set_incarnation(identity.incarnation() + 1);
  identity.set_boot_id(boot_id);
  books.store_identity(out);
  for (auto& record : stored.frameworks)
    books.frameworks[id_of<framework_id>(record.info().id())]
      = std::move(*record.mutable_info());
  std::vector<task_key> order;
  for (auto& record : stored.tasks) {
    auto task = held_task::from_checkpoint(std::move(record));
    books.group_seen(task.group);
    order.push_back(task.key);
    books.tasks.insert(std::move(task));
  }
  for (auto& record : stored.task_changes)
    if (auto task = books.tasks.find(
          {framework_id{record.framework_id()}, task_id{record.task_id()}}))
      task->take(record);
  books.tasks.for_each([&](held_task& task) {
    task.sandbox = relocated_sandbox(books.options.work_dir, task.sandbox);
  });
  // In the order of their numbers: the last one wins.
  for (auto& record : stored.statuses)
    if (auto task
        = books.tasks.find({framework_id{record.framework_id()},
                            id_of<task_id>(record.status().task_id())}))
      take_stored(*task, record.status());
  recover_executors(books, stored.executors, rebooted, now, out);
  recover_ports(books);
  containers_known known;
  for (auto& [key, executor] : books.executors.all())
    if (!executor.container.empty())
      known.containers.push_back(executor.container);
  for (auto& key : order) {
    auto& task = *books.tasks.find(key);
    if (!task.ended() && !rebooted && !task.container.empty())
      known.containers.push_back(task.container);
  }
  out.now.insert(out.now.begin(), std::move(known));
  for (auto& key : order)
    recover_task(books, *books.tasks.find(key), rebooted, now, out);
  std::vector<executor_key> group_executors;
  for (auto& [key, executor] : books.executors.all()) {
    if (!executor.built_in())
      continue;
    launch_waiting(books, *books.executors.find(key), out);
    repeat_kills(books, key, now, out);
    if (executor.kind == executor_kind::group)
      group_executors.push_back(key);
  }
  for (auto& key : order)
    resume_checks(books, *books.tasks.find(key), now, out);
  for (auto& key : group_executors)
    end_group_executor(books, key, out);
  for (auto at = books.frameworks.begin(); at != books.frameworks.end();) {
    auto id = (at++)->first;
    books.drop_if_unused(id, out);
  }
  out.stored.push_back(dial_masters{});
}

} // namespace agora
