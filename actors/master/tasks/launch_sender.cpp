// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/tasks/launch_sender.hpp"

#include "actors/master/access/launch_access.hpp"
#include "actors/master/tasks/task_kills.hpp"
#include "actors/master/tasks/task_origin.hpp"
#include "runtime/contract/release.hpp"
#include "runtime/resources/lent_room.hpp"
#include "runtime/resources/role_name.hpp"
#include "storage/cluster/rules/nesting_rules.hpp"

#include <utility>

namespace agora {

namespace {

/// Serialized tasks in one RunTasks: far below what a session takes.
constexpr size_t run_tasks_bytes = size_t{1} << 20;

/// A launch that a leader before cluster version 13 has logged has whatever
/// confinement the framework sent.
void drop_foreign_confinement(const task_record* record, v1::TaskInfo& task) {
  const auto& given = task.confinement();
  for (const auto* role : {&given.role(), &given.tenant(), &given.disk_role(),
                           &given.network_tenant()})
    if (record != nullptr && !is_within_role(record->role.text(), *role))
      return task.clear_confinement();
}

shutdown_order order_in(const framework_id& framework,
                        const v1::scheduler::Call::Shutdown& call) {
  return {id_of<agent_id>(call.agent_id()),
          {framework, id_of<executor_id>(call.executor_id())}};
}

/// Moves a relayed call into the message for its agent, and returns that agent.
agent_id wrap_call(const framework_id& framework, v1::scheduler::Call& call,
                   session::MasterMessage& into) {
  if (call.type() == v1::scheduler::Call::MESSAGE) {
    auto& note = *into.mutable_framework_message();
    note.mutable_framework_id()->set_value(framework.text());
    *note.mutable_executor_id() = call.message().executor_id();
    note.set_data(std::move(*call.mutable_message()->mutable_data()));
    return id_of<agent_id>(call.message().agent_id());
  }
  if (call.type() == v1::scheduler::Call::SHUTDOWN) {
    auto order = order_in(framework, call.shutdown());
    into = order.message();
    return order.agent;
  }
  auto& request = *into.mutable_write_files();
  request.mutable_framework_id()->set_value(framework.text());
  *request.mutable_call() = std::move(*call.mutable_write_files());
  return id_of<agent_id>(request.call().agent_id());
}

} // namespace

session::LaunchSecrets
secrets_to(const master_context& context, session_number agent,
           const framework_id& framework,
           const std::vector<v1::TaskInfo>& tasks,
           const std::optional<v1::ExecutorInfo>& group_executor) {
  const auto* authority = context.settings.authority.get();
  const auto* sealer = is_authenticated(context.principal_of(agent))
                         ? &authority->key()
                         : context.settings.secrets_key.get();
  return sealer != nullptr ? secrets_for(context.state, *sealer, authority,
                                         framework, tasks, group_executor)
                           : session::LaunchSecrets{};
}

void launch_sender::send(const agent_id& agent, const framework_id& framework,
                         std::vector<proposed_launch> launches) {
  auto session = context_.agents.session_of(agent);
  const auto* record = context_.state.find_framework(framework);
  if (!session || record == nullptr
      || !context_.open_sessions.contains(*session))
    return;
  session::RunTasks* run = nullptr;
  size_t bytes = 0;
  for (auto& launch : launches) {
    if (context_.is_full(*session)) {
      waiting_launch later{framework, launch.launch, {}};
      for (const auto& task : launch.tasks)
        later.tasks.push_back(id_of<task_id>(task.task_id()));
      waiting_[agent].emplace_back(std::move(later));
      continue;
    }
    if (run == nullptr || bytes > run_tasks_bytes) {
      run = &begin_run(*session, *record);
      bytes = 0;
    }
    bytes += add_launch(*session, framework, std::move(launch), *run);
  }
}

status launch_sender::relay(const framework_id& framework,
                            v1::scheduler::Call& call) {
  held_call held{framework, {}};
  auto agent = wrap_call(framework, call, held.message);
  auto is_attached = context_.agents.attached(agent);
  if (auto sum = held_bytes_.find(framework);
      is_attached && sum != held_bytes_.end()
      && sum->second >= held_bytes_limit)
    return fail(errc::limit_reached, "too many calls wait behind launches");
  auto is_logged
    = call.type() == v1::scheduler::Call::SHUTDOWN
      && propose_shutdown(context_, order_in(framework, call.shutdown()));
  if (is_logged || !is_attached)
    return {};
  count(held);
  if (auto ahead = context_.overlay.pending(framework, agent).agent_tasks) {
    auto& queue = uncommitted_[agent];
    held.after_tasks = queue.applied_tasks + ahead;
    queue.calls.push_back(std::move(held));
  } else {
    send_call(agent, std::move(held));
  }
  return {};
}

void launch_sender::send(const shutdown_order& order) {
  send_logged(order.agent, {order.executor.framework, order.message()});
}

void launch_sender::repeat_kill(session_number session,
                                const task_record& task) {
  auto kill = kill_message(task.key(), task.kill_policy.get());
  if (!task.kill_policy && task.precedes_shutdown()
      && waiting_.contains(task.agent->id))
    send_logged(task.agent->id, {task.framework->id, std::move(kill)});
  else
    context_.out.to_agent(session) = std::move(kill);
}

void launch_sender::send_logged(const agent_id& agent, held_call call) {
  auto session = context_.agents.session_of(agent);
  if (!session || !context_.open_sessions.contains(*session))
    return;
  count(call);
  send_call(agent, std::move(call));
}

void launch_sender::release_calls(const cluster::TasksAccepted& entry) {
  auto found = uncommitted_.find(id_of<agent_id>(entry.agent_id()));
  if (found == uncommitted_.end())
    return;
  auto& [applied_tasks, calls] = found->second;
  for (const auto& launch : entry.launches())
    applied_tasks += launch.tasks_size();
  for (; !calls.empty() && calls.front().after_tasks <= applied_tasks;
       calls.pop_front())
    send_call(found->first, std::move(calls.front()));
  if (calls.empty())
    uncommitted_.erase(found);
}

void launch_sender::send_call(const agent_id& agent, held_call call) {
  if (auto queue = waiting_.find(agent); queue != waiting_.end())
    queue->second.emplace_back(std::move(call));
  else if (auto session = context_.agents.session_of(agent))
    send_waiting(*session, call);
  else
    discount(call);
}

void launch_sender::send_waiting(session_number session, held_call& call) {
  discount(call);
  context_.sending[session].add(call.bytes);
  context_.out.to_agent(session) = std::move(call.message);
}

void launch_sender::count(held_call& call) {
  constexpr size_t call_overhead_bytes = 256;
  call.bytes = call_overhead_bytes + call.message.ByteSizeLong();
  held_bytes_[call.framework] += call.bytes;
}

void launch_sender::discount(const held_call& call) {
  auto& sum = held_bytes_.at(call.framework);
  sum -= call.bytes;
  if (sum == 0)
    held_bytes_.erase(call.framework);
}

void launch_sender::forget(const agent_id& agent) {
  if (auto queue = uncommitted_.extract(agent))
    for (const auto& call : queue.mapped().calls)
      discount(call);
  if (auto queue = waiting_.extract(agent))
    for (const auto& item : queue.mapped())
      if (const auto* call = std::get_if<held_call>(&item))
        discount(*call);
}

void launch_sender::resume(const agent_id& agent) {
  auto found = waiting_.find(agent);
  auto session = context_.agents.session_of(agent);
  if (found == waiting_.end() || !session)
    return;
  auto& queue = found->second;
  for (; !queue.empty() && !context_.is_full(*session); queue.pop_front())
    std::visit(
      [&](auto& next) {
        send_waiting(*session, next);
      },
      queue.front());
  if (queue.empty())
    waiting_.erase(found);
}

void launch_sender::send_waiting(session_number session,
                                 const waiting_launch& what) {
  proposed_launch launch{{}, std::nullopt, what.launch};
  std::vector<const task_record*> tasks;
  for (const auto& id : what.tasks) {
    const auto* task = context_.state.find_task({what.framework, id});
    if (task == nullptr || task->terminal() || task->launch != what.launch)
      continue;
    tasks.push_back(task);
    launch.tasks.emplace_back().ParseFromString(task->task_info);
  }
  if (tasks.empty())
    return;
  if (const auto& group = tasks.front()->group)
    launch.group_executor.emplace().ParseFromString(group->executor);
  add_launch(session, what.framework, std::move(launch),
             begin_run(session, *tasks.front()->framework));
  // The agent has ignored kills of tasks that it did not know yet.
  for (const auto* task : tasks)
    if (task->is_kill_due())
      send_kill(context_.out, session, task->key(), task->kill_policy.get());
}

session::RunTasks& launch_sender::begin_run(session_number session,
                                            const framework_record& framework) {
  auto& run = *context_.out.to_agent(session).mutable_run_tasks();
  *run.mutable_framework() = framework.info;
  static_assert(this_release == 25, "only 0.24 reads this field: delete it");
  run.set_sets_confinement(true);
  if (belongs_to_tenant(context_.state, framework))
    run.mutable_framework()->add_capabilities()->set_type(
      v1::FrameworkInfo::Capability::ISOLATED);
  context_.sending[session].add(run.ByteSizeLong());
  return run;
}

size_t launch_sender::add_launch(session_number session,
                                 const framework_id& framework,
                                 proposed_launch launch,
                                 session::RunTasks& run) {
  auto& wire = *run.add_launches();
  if (auto secrets = secrets_to(context_, session, framework, launch.tasks,
                                launch.group_executor);
      secrets.ByteSizeLong() > 0)
    *wire.mutable_secrets() = std::move(secrets);
  stamp_origins(context_, framework, launch);
  for (auto& task : launch.tasks) {
    if (task.has_confinement())
      drop_foreign_confinement(
        context_.state.find_task({framework, id_of<task_id>(task.task_id())}),
        task);
    *wire.add_tasks() = std::move(task);
  }
  if (launch.group_executor) {
    unmark_lent(*launch.group_executor->mutable_resources());
    *wire.mutable_group_executor() = std::move(*launch.group_executor);
  }
  if (!launch.launch.empty())
    set_wire(wire.mutable_launch_id(), launch.launch);
  auto bytes = wire.ByteSizeLong();
  context_.sending[session].add(bytes);
  return bytes;
}

} // namespace agora
