// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/tasks/executor_shutdown.hpp"

#include "actors/master/tasks/task_kills.hpp"

#include <utility>

namespace agora {

session::MasterMessage shutdown_order::message() const {
  session::MasterMessage made;
  auto& order = *made.mutable_shutdown_executor();
  order.mutable_framework_id()->set_value(executor.framework.text());
  order.mutable_executor_id()->set_value(executor.executor.text());
  if (revokes_token)
    order.set_revokes_token(true);
  if (!position.empty())
    set_wire(order.mutable_position(), position);
  return made;
}

shutdown_order order_in(const cluster::ShutdownRequested& entry,
                        const launch_id& position) {
  return {id_of<agent_id>(entry.agent_id()),
          {id_of<framework_id>(entry.framework_id()),
           id_of<executor_id>(entry.executor_id())},
          entry.revokes_token(),
          position};
}

bool propose_shutdown(master_context& context, const shutdown_order& order) {
  const auto& [framework, executor] = order.executor;
  // A launch in flight is applied before the order is.
  if (context.state.find_executor(order.agent, order.executor) == nullptr
      && context.overlay.tasks_of(order.agent, order.executor).empty())
    return false;
  cluster::Entry entry;
  auto& logged = *entry.mutable_shutdown_requested();
  logged.mutable_framework_id()->set_value(framework.text());
  logged.mutable_agent_id()->set_value(order.agent.text());
  logged.mutable_executor_id()->set_value(executor.text());
  if (order.revokes_token)
    logged.set_revokes_token(true);
  context.out.propose(std::move(entry));
  return true;
}

void propose_kills_of(master_context& context, const framework_id& framework,
                      const v1::scheduler::Call::Shutdown& call) {
  const auto* agent
    = context.state.find_agent(id_of<agent_id>(call.agent_id()));
  if (agent == nullptr)
    return;
  const auto executor = id_of<executor_id>(call.executor_id());
  // A launch in flight is applied before its kill is.
  auto tasks = context.overlay.tasks_of(agent->id, {framework, executor});
  for (const auto* task : agent->tasks)
    if (task->framework->id == framework && !task->executor.empty()
        && task->executor.text() == executor.text() && !task->terminal()
        && !task->is_kill_due())
      tasks.push_back(task->key().task);
  for (auto& task : tasks)
    propose_kill(context,
                 {{framework, std::move(task)},
                  session::KillCause::FRAMEWORK,
                  context.state.find_framework(framework)->info.name()});
}

} // namespace agora
