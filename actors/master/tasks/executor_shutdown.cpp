// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/tasks/executor_shutdown.hpp"

#include "actors/master/tasks/task_kills.hpp"

namespace agora {

void propose_kills_of(master_context& context, const framework_id& framework,
                      const v1::scheduler::Call::Shutdown& call) {
  const auto* agent
    = context.state.find_agent(id_of<agent_id>(call.agent_id()));
  if (agent == nullptr)
    return;
  const auto executor = id_of<executor_id>(call.executor_id());
  // A launch that is under way is applied before its kill is.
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
