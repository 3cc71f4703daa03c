// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/tasks/task_relays.hpp"

namespace agora {

void relay_usage_request(master_context& context, const framework_id& framework,
                         const v1::ReadUsage& request) {
  std::map<session_number, session::FrameworkUsage> by_session;
  for (const auto& id : request.task_ids()) {
    const auto* task = context.state.find_task({framework, id_of<task_id>(id)});
    if (task == nullptr || task->terminal())
      continue;
    if (auto session = context.agents.session_of(task->agent->id);
        session && context.open_sessions.contains(*session)
        && !context.is_full(*session)) {
      auto& asked = *by_session[*session].mutable_usage()->add_tasks();
      *asked.mutable_task_id() = id;
      if (request.with_listeners())
        asked.mutable_listeners();
    }
  }
  for (auto& [session, part] : by_session) {
    part.mutable_framework_id()->set_value(framework.text());
    context.sending[session].add(part.ByteSizeLong());
    *context.out.to_agent(session).mutable_read_usage() = std::move(part);
  }
}

void relay_usage(master_context& context, const agent_id& agent,
                 const session::FrameworkUsage& answer) {
  auto framework = id_of<framework_id>(answer.framework_id());
  auto session = context.frameworks.session_of(framework);
  if (!session || context.is_full(*session))
    return;
  v1::Usage checked;
  for (const auto& one : answer.usage().tasks())
    if (const auto* task
        = context.state.find_task({framework, id_of<task_id>(one.task_id())});
        task != nullptr && !task->terminal() && task->agent->id == agent)
      *checked.add_tasks() = one;
  if (checked.tasks().empty())
    return;
  context.sending[*session].add(checked.ByteSizeLong());
  *context.out.to_scheduler(*session, v1::scheduler::Event::USAGE)
     .mutable_usage()
    = std::move(checked);
}

void relay_files_written(master_context& context, const agent_id& agent,
                         session::TaskFilesWritten& answer) {
  const task_key key{id_of<framework_id>(answer.framework_id()),
                     id_of<task_id>(answer.result().task_id())};
  const auto* task = context.state.find_task(key);
  auto session = context.frameworks.session_of(key.framework);
  if (session && task != nullptr && task->agent->id == agent)
    *context.out.to_scheduler(*session, v1::scheduler::Event::FILES_WRITTEN)
       .mutable_files_written()
      = std::move(*answer.mutable_result());
}

} // namespace agora
