// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/check.hpp"
#include "runtime/contract/markers.hpp"
#include "storage/cluster/apply/cluster_applier.hpp"
#include "storage/cluster/format/record_codec.hpp"
#include "storage/cluster/format/state_keys.hpp"
#include "storage/cluster/format/status_history.hpp"
#include "storage/cluster/record_links.hpp"
#include "storage/cluster/volume_backups.hpp"

#include "runtime/base/utf8.hpp"

#include <utility>

// What happens to tasks and executors that exist.

namespace agora {

namespace {

/// The task may have changed since the leader chose it.
status check_kill_terms(const task_record& task,
                        const cluster::KillRequested& kill) {
  if (kill.has_launch_id() && launch_id_of(kill.launch_id()) != task.launch)
    return fail(errc::conflict, "the kill is for another launch of the task");
  if (kill.cause().kind() != session::KillCause::PREEMPTION)
    return {};
  if (!task.preemptible)
    return fail(errc::conflict, "the task is not preemptible");
  if (task.is_kill_due()
      || (task.is_draining() && kill.cause().has_drain_until_ns()))
    return fail(errc::conflict, "the task is ending already");
  return {};
}

} // namespace

task_record* cluster_applier::find_task(const v1::FrameworkID& owner,
                                        const v1::TaskID& task) {
  auto found = state_.frameworks_.find(id_of<framework_id>(owner));
  if (found == state_.frameworks_.end())
    return nullptr;
  auto& tasks = found->second.tasks;
  auto position = tasks.find(task.value());
  return position != tasks.end() ? &position->second : nullptr;
}

v1::TaskStatus cluster_applier::made_status(v1::TaskState state,
                                            v1::TaskStatus::Reason reason,
                                            const std::string& message) const {
  v1::TaskStatus made;
  made.set_state(state);
  made.set_source(v1::TaskStatus::SOURCE_MASTER);
  made.set_reason(reason);
  made.set_message(std::string{cut_text(message, made_message_bytes)});
  return made;
}

bool cluster_applier::keeps_end_of(const task_record& task) const {
  return state_.supports(feature::kept_ends)
         && keeps_ends(task.framework->info);
}

void cluster_applier::change_state(task_record& task, v1::TaskStatus news) {
  auto& place = *task.agent;
  auto& owner = *task.framework;
  auto from = task.state;
  auto to = news.state();
  if (!news.has_timestamp())
    news.set_timestamp(static_cast<double>(out_.time_ns) / 1e9);
  task.state = to;
  // An older member keeps the newest only, and must reach the same state.
  task.status = state_.supports(feature::status_history)
                  ? append_status(task.status, news)
                  : compact_status(news);
  news.mutable_task_id()->set_value(*task.id);
  news.mutable_agent_id()->set_value(place.id.text());
  for (auto* counts : {&state_.counts_, &owner.counts, &place.counts}) {
    counts->remove(from);
    counts->add(to);
  }
  if (place.total.has_reservations())
    note_data_of(task);
  if (is_terminal(to)) {
    task.ended_ns = out_.time_ns;
    release(place, owner, task.role.text(), task.amount);
    if (to == v1::TASK_FINISHED && state_.supports(feature::volume_backups)
        && note_backup(task))
      store(place);
  }
  out_.transitions.push_back(task_transition{
    .key = task.key(),
    .agent = place.id,
    .executor = task.executor_name(),
    .role = task.role.text(),
    .from = from,
    .to = to,
    .became_terminal = is_terminal(to),
    .awaits_acknowledgement = is_terminal(to) && !news.uuid().empty(),
    .status = std::move(news),
    .is_preemptible = task.preemptible != nullptr,
  });
  if (task.gang)
    review_gang(task);
}

void cluster_applier::confirm(task_record& task) {
  if (std::exchange(task.confirmed, true) || !task.follows_shutdown())
    return;
  // The agent got the order before this launch. Sent again, it would end the
  // executor's successor.
  auto& executor
    = task.agent->executors.at({task.framework->id, task.executor_name()});
  executor.shutdown = {};
  executor.shutdown_revokes_token = false;
  store(executor);
}

status cluster_applier::on(const cluster::TasksConfirmedEntry& what) {
  auto place = id_of<agent_id>(what.agent_id());
  if (auto err
      = can_confirm(state_, id_of<framework_id>(what.framework_id()), place))
    return err;
  for (auto& id : what.task_ids()) {
    auto* task = find_task(what.framework_id(), id);
    if (task == nullptr || task->confirmed || task->agent->id != place)
      continue;
    auto is_first_change = task->untouched();
    confirm(*task);
    out_.confirmed.push_back(task->key());
    if (is_first_change)
      changes_.create(state_keys::of_task_state(task->framework->id, *task->id),
                      stable_bytes(state_to_stored(*task)));
    else
      store_state(*task);
  }
  return {};
}

status cluster_applier::on(const cluster::TaskStatusLogged& what) {
  if (auto err = can_log_status(state_, what))
    return err;
  auto* task = find_task(what.framework_id(), what.status().task_id());
  AGORA_CHECK(task != nullptr);
  // What the agent speaks of, it has stored.
  if (what.has_agent_incarnation())
    confirm(*task);
  auto is_acknowledged = false;
  auto take = [&](v1::TaskStatus news) {
    if (is_terminal(news.state()) && news.uuid().empty() && keeps_end_of(*task))
      news.set_uuid(made_uuid(out_.transitions.size()));
    is_acknowledged = news.uuid().empty();
    change_state(*task, std::move(news));
  };
  take(what.status());
  if (out_.what == cluster::Entry::kTasksUpdated)
    for (const auto& later : what.later())
      if (later.has_state() && may_follow(task->state, later.state()))
        take(later);
  if (task->terminal() && is_acknowledged)
    archive(*task);
  else
    store_state(*task);
  return {};
}

status cluster_applier::on(const cluster::StatusAcknowledged& what) {
  auto key = task_key{id_of<framework_id>(what.framework_id()),
                      id_of<task_id>(what.task_id())};
  if (auto err = can_acknowledge(state_, key, what.uuid()))
    return err;
  auto* task = find_task(what.framework_id(), what.task_id());
  AGORA_CHECK(task != nullptr);
  out_.acknowledged.push_back({std::move(key), task->agent->id, what.uuid()});
  archive(*task);
  return {};
}

status cluster_applier::on(const cluster::TasksUpdated& what) {
  if (what.statuses_size() + what.acknowledged_size() > updates_per_entry)
    return fail(errc::too_large, "the entry has too many updates");
  size_t transitions = 0;
  for (const auto& part : what.statuses())
    transitions += 1 + part.later_size();
  out_.transitions.reserve(transitions);
  // A rejected part has changed nothing, and its agent or framework repeats it.
  status last;
  for (const auto& part : what.statuses()) {
    last = on(part);
    if (!last || part.later().empty())
      continue;
    // An attachment may have logged a newer state than the first. The later
    // updates may still be news, and their framework waits for them.
    auto alone = part;
    alone.clear_later();
    for (const auto& later : part.later()) {
      *alone.mutable_status() = later;
      *alone.mutable_status()->mutable_task_id() = part.status().task_id();
      last = on(alone);
    }
  }
  for (const auto& part : what.acknowledged())
    last = on(part);
  return out_.transitions.empty() && out_.acknowledged.empty() ? last : status{};
}

status cluster_applier::on(const cluster::KillRequested& what) {
  auto key = task_key{id_of<framework_id>(what.framework_id()),
                      id_of<task_id>(what.task_id())};
  if (auto err = can_kill(state_, key))
    return err;
  auto* task = find_task(what.framework_id(), what.task_id());
  AGORA_CHECK(task != nullptr);
  if (auto err = check_kill_terms(*task, what))
    return err;
  if (task->is_draining()) {
    auto cause = std::make_unique<session::KillCause>(*task->kill_cause);
    cause->clear_drain_until_ns();
    task->kill_cause = std::move(cause);
  }
  if (task->gang && what.cause().kind() == session::KillCause::PREEMPTION)
    break_gang(*task, what.cause().kind(), what.cause().message());
  auto is_first = !task->kill_requested;
  task->kill_requested = true;
  // An older member ignores the cause, and must reach the same state.
  if (is_first && what.has_cause()
      && state_.supports(feature::kill_cause))
    task->kill_cause = std::make_unique<session::KillCause>(what.cause());
  // A later request may have more, or less, patience; one that does not say
  // keeps what was said.
  if (what.has_kill_policy())
    task->kill_policy = std::make_unique<v1::KillPolicy>(what.kill_policy());
  out_.kill
    = kill_requested{std::move(key), task->agent->id, std::nullopt, is_first};
  if (task->kill_policy)
    out_.kill->policy = *task->kill_policy;
  store_state(*task);
  return {};
}

status cluster_applier::on(const cluster::ShutdownRequested& what) {
  const executor_key key{id_of<framework_id>(what.framework_id()),
                         id_of<executor_id>(what.executor_id())};
  if (state_.find_executor(id_of<agent_id>(what.agent_id()), key) == nullptr)
    return fail(errc::not_found, "the executor is not known");
  auto& executor = agent(what.agent_id()).executors.at(key);
  // An order from before a restore may have been for a predecessor.
  if (executor.shutdown.generation != state_.epoch_.generation)
    executor.shutdown_revokes_token = false;
  executor.shutdown = {state_.epoch_.generation, out_.index};
  if (what.revokes_token())
    executor.shutdown_revokes_token = true;
  store(executor);
  return {};
}

status cluster_applier::on(const cluster::ExecutorEndedEntry& what) {
  auto place = id_of<agent_id>(what.agent_id());
  auto key = executor_key{id_of<framework_id>(what.framework_id()),
                          id_of<executor_id>(what.executor_id())};
  if (auto err = can_end_executor(state_, place, key))
    return err;
  end_executor(agent(what.agent_id()).executors.at(key));
  return {};
}

void cluster_applier::end_executor(executor_record& which, stored_form form) {
  auto& place = *which.agent;
  auto& owner = *which.framework;
  auto key = which.key();
  release(place, owner, which.role.text(), which.amount);
  if (form == stored_form::there)
    changes_.erase(state_keys::of_executor(place.id, key));
  out_.executors_ended.push_back(
    {key, place.id, which.role.text(), which.amount});
  owner.executors.erase(std::pair{place.id, key.executor});
  place.executors.erase(key);
}

} // namespace agora
