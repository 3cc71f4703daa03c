// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/agents/attachment_sorter.hpp"

#include "actors/master/tasks/task_kills.hpp"
#include "actors/master/state/framework_reports.hpp"
#include "actors/master/tasks/task_statuses.hpp"
#include "runtime/validation/task_states.hpp"

#include <map>

namespace agora {

namespace {

/// Whether it is the launch that the log has of its task.
bool means(const task_record& task, const session::HeldTask& held) {
  auto launch = launch_id_of(held.launch_id());
  return launch.empty() || task.launch.empty() || launch == task.launch;
}

task_key key_of(const session::HeldTask& held) {
  return {id_of<framework_id>(held.framework_id()),
          id_of<task_id>(held.task_id())};
}

executor_key key_of(const session::HeldExecutor& held) {
  return {id_of<framework_id>(held.framework_id()),
          id_of<executor_id>(held.info().executor_id())};
}

} // namespace

attachment_sorter::attachment_sorter(master_context& context,
                                     offer_desk& offers, session_number session,
                                     const agent_record& agent,
                                     const session::AttachAgent& request)
  : context_(context),
    offers_(offers),
    session_(session),
    agent_(agent),
    request_(request) {
  for (auto& task : request.tasks())
    if (fate_of(task) == launch_fate::live)
      held_.insert(key_of(task));
}

std::vector<session::HeldTask> attachment_sorter::sort_out() {
  auto orphans = sort_out_held();
  confirm_held();
  sort_out_missing();
  sort_out_executors();
  return orphans;
}

void attachment_sorter::confirm_held() {
  std::map<framework_id, cluster::Entry> notes;
  // An agent may name a task twice, or a million times: an entry must not grow
  // with what it says.
  std::set<task_key> named;
  for (auto& held : request_.tasks()) {
    auto key = key_of(held);
    if (!named.insert(key).second)
      continue;
    auto* task = context_.state.find_task(key);
    if (task == nullptr || task->confirmed || task->agent->id != agent_.id
        || !means(*task, held))
      continue;
    auto& note = *notes[key.framework].mutable_tasks_confirmed();
    copy_id(note.mutable_framework_id(), held.framework_id());
    note.mutable_agent_id()->set_value(agent_.id.text());
    copy_id(note.add_task_ids(), held.task_id());
  }
  for (auto& [framework, note] : notes)
    context_.out.propose(std::move(note));
}

void attachment_sorter::take_over(const task_record& task,
                                  const session::HeldTask& held) {
  cluster::Entry entry;
  auto& logged = *entry.mutable_task_status();
  logged.mutable_framework_id()->set_value(task.framework->id.text());
  auto& newer = *logged.mutable_status();
  // The agent sends it whole if its framework has not acknowledged it yet.
  newer = brief_status(held.latest_status());
  if (held.latest_status().has_check_status()) {
    *newer.mutable_check_status() = held.latest_status().check_status();
    newer.DiscardUnknownFields();
  }
  // Without its address, nothing could reach a task in a named network.
  constexpr size_t container_bytes = 4'096;
  if (const auto& container = held.latest_status().container_status();
      !container.network_infos().empty()
      && container.ByteSizeLong() <= container_bytes) {
    *newer.mutable_container_status() = container;
    screen_networks(task, newer);
    newer.DiscardUnknownFields();
  }
  newer.mutable_task_id()->set_value(*task.id);
  newer.mutable_agent_id()->set_value(task.agent->id.text());
  if (task.state == v1::TASK_UNREACHABLE) {
    newer.set_source(v1::TaskStatus::SOURCE_MASTER);
    newer.set_reason(v1::TaskStatus::REASON_AGENT_REREGISTERED);
    newer.set_message("its agent is back");
  }
  newer.clear_uuid();
  context_.out.propose(std::move(entry));
}

std::vector<session::HeldTask> attachment_sorter::sort_out_held() {
  std::vector<session::HeldTask> orphans;
  for (auto& held : request_.tasks()) {
    auto ended = is_terminal(held.latest_status().state());
    auto fate = fate_of(held);
    auto* task = fate == launch_fate::live
                   ? context_.state.find_task(key_of(held))
                   : nullptr;
    if (task != nullptr && task->agent->id == agent_.id) {
      catch_up(*task, held);
    } else if (fate == launch_fate::over) {
      if (!ended)
        send_kill(context_.out, session_, key_of(held), nullptr);
      if (!held.latest_status().uuid().empty())
        acknowledge(held);
    } else if (!ended) {
      // One that has ended runs nothing: its last status goes on to its
      // framework, and the acknowledgement back.
      orphaned_.insert(id_of<framework_id>(held.framework_id()));
      if (orphans.size() < context_.settings.orphans_per_agent)
        orphans.push_back(held);
    }
  }
  return orphans;
}

launch_fate attachment_sorter::fate_of(const session::HeldTask& held) const {
  return agora::fate_of(context_.state, key_of(held),
                        launch_id_of(held.launch_id()), context_.applied_index);
}

void attachment_sorter::catch_up(const task_record& task,
                                 const session::HeldTask& held) {
  auto& latest = held.latest_status();
  if (is_terminal(latest.state()))
    return;
  // A restore has lost the updates that were acknowledged after the backup.
  auto lacks_checks
    = request_.epoch().generation() < context_.own_epoch.generation
      && (latest.has_healthy() || latest.has_check_status());
  if (latest.has_state() && (task.state != latest.state() || lacks_checks)
      && !task.terminal())
    take_over(task, held);
  // A copy of this agent may have reported its end.
  if (!task.is_kill_due() && !task.terminal())
    return;
  if (task.precedes_shutdown())
    kills_after_shutdown_.push_back(&task);
  else
    send_kill(context_.out, session_, task.key(), task.kill_policy.get());
}

void attachment_sorter::acknowledge(const session::HeldTask& held) {
  auto& known = *context_.out.to_agent(session_).mutable_acknowledge();
  *known.mutable_framework_id() = held.framework_id();
  *known.mutable_task_id() = held.task_id();
  known.set_uuid(held.latest_status().uuid());
}

void attachment_sorter::sort_out_missing() {
  // What goes back to the agent, by framework; groups stay together.
  std::map<framework_id, std::vector<proposed_launch>> again;
  std::map<framework_id, std::vector<proposed_launch>> after_shutdown;
  std::map<const task_group*, std::pair<framework_id, size_t>> groups;
  for (auto* task : agent_.tasks) {
    if (task->terminal() || held_.contains(task->key()))
      continue;
    if (task->confirmed) {
      auto state = dropped_or_lost(task->framework->partition_aware);
      cluster::Entry entry;
      auto& logged = *entry.mutable_task_status();
      logged.mutable_framework_id()->set_value(task->framework->id.text());
      *logged.mutable_status()
        = make_status(task->key().task, agent_.id,
                      {state, v1::TaskStatus::REASON_RECONCILIATION,
                       "its agent does not know the task any more"},
                      context_.wall);
      context_.out.propose(std::move(entry));
      continue;
    }
    v1::TaskInfo info;
    if (!info.ParseFromString(task->task_info))
      continue; // Checked when it was accepted.
    auto& batch = task->follows_shutdown() ? after_shutdown : again;
    auto& launches = batch[task->framework->id];
    if (task->group) {
      auto [found, first] = groups.try_emplace(
        task->group.get(), task->framework->id, launches.size());
      if (!first) {
        launches[found->second.second].tasks.push_back(std::move(info));
        continue;
      }
      v1::ExecutorInfo executor;
      executor.ParseFromString(task->group->executor);
      launches.push_back(
        {{std::move(info)}, std::move(executor), task->launch});
      continue;
    }
    launches.push_back({{std::move(info)}, std::nullopt, task->launch});
  }
  for (auto& [framework, launches] : again)
    offers_.launches().send(agent_.id, framework, std::move(launches));
  repeat_shutdowns();
  for (const auto* task : kills_after_shutdown_)
    offers_.launches().repeat_kill(session_, *task);
  for (auto& [framework, launches] : after_shutdown)
    offers_.launches().send(agent_.id, framework, std::move(launches));
  // After what it is to end: the agent may have got neither.
  for (auto* task : agent_.tasks) {
    if (task->terminal() || held_.contains(task->key()) || task->confirmed
        || !task->is_kill_due())
      continue;
    send_kill(context_.out, session_, task->key(), task->kill_policy.get());
  }
}

void attachment_sorter::repeat_shutdowns() {
  if (agent_.executors.empty())
    return;
  std::set<executor_key> with_earlier_task;
  std::set<executor_key> with_later_task;
  for (const auto& held : request_.tasks()) {
    const auto* task = context_.state.find_task(key_of(held));
    if (task == nullptr || task->agent->id != agent_.id || !means(*task, held))
      continue;
    if (task->follows_shutdown())
      with_later_task.insert({task->framework->id, task->executor_name()});
    else if (task->precedes_shutdown()
             && !is_terminal(held.latest_status().state()))
      with_earlier_task.insert({task->framework->id, task->executor_name()});
  }
  std::map<executor_key, launch_id> first_launches;
  for (const auto& held : request_.executors())
    first_launches[key_of(held)] = launch_id_of(held.first_launch());
  // After a restore, the id may name an executor that the backup never saw.
  auto may_be_successor = [&](const executor_key& key, const launch_id& order) {
    auto first = first_launches.find(key);
    if (first == first_launches.end())
      return false;
    if (!first->second.empty())
      return order < first->second;
    return order.generation != context_.own_epoch.generation
           && !with_earlier_task.contains(key);
  };
  for (const auto& [key, executor] : agent_.executors)
    // An agent that holds a later launch got the order before it.
    if (!executor.shutdown.empty() && !with_later_task.contains(key)
        && !may_be_successor(key, executor.shutdown))
      offers_.launches().send(
        {agent_.id, key, executor.shutdown_revokes_token, executor.shutdown});
}

void attachment_sorter::sort_out_executors() {
  std::set<executor_key> held;
  for (auto& executor : request_.executors()) {
    auto key = key_of(executor);
    auto* framework = context_.state.find_framework(key.framework);
    // One that is not known has ended long ago, unless its tasks are orphans:
    // then the log has lost it.
    auto has_ended = framework == nullptr
                       ? !orphaned_.contains(key.framework)
                       : framework->has_ended() || framework->is_ending();
    if (has_ended) {
      auto& down
        = *context_.out.to_agent(session_).mutable_shutdown_framework();
      *down.mutable_framework_id() = executor.framework_id();
    }
    held.insert(std::move(key));
  }
  for (auto& [key, executor] : agent_.executors) {
    // One whose tasks go to the agent again starts with them. Of tasks that the
    // agent has already, the executor has ended: it would be listed.
    auto waits = false;
    for (auto* task : agent_.tasks)
      waits
        = waits
          || (!task->confirmed && !task->terminal()
              && task->framework->id == key.framework
              && task->executor.text() == key.executor.text()
              && !held_.contains(task_key{key.framework, task_id{*task->id}}));
    if (held.contains(key) || waits)
      continue;
    cluster::Entry entry;
    auto& ended = *entry.mutable_executor_ended();
    ended.mutable_framework_id()->set_value(key.framework.text());
    ended.mutable_agent_id()->set_value(agent_.id.text());
    ended.mutable_executor_id()->set_value(key.executor.text());
    context_.out.propose(std::move(entry));
  }
}

} // namespace agora
