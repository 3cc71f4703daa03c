// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/actor/task_files.hpp"

#include <algorithm>

namespace agora {

namespace {

status check_writable(const held_task* task, const v1::WriteFiles& call) {
  if (task == nullptr || task->ended())
    return fail(errc::not_found, "the task does not run on this agent");
  if (!task->executor.executor.empty())
    return fail(errc::invalid_argument, "the task has a custom executor");
  for (const auto& file : call.files())
    if (std::ranges::count(task->info.command().files(), file.path(),
                           &v1::SandboxFile::path)
        == 0)
      return fail(errc::invalid_argument,
                  "the task's command has no file '" + file.path() + "'");
  return {};
}

} // namespace

void write_task_files(agent_ptr self, session::WriteTaskFiles& request) {
  constexpr std::chrono::seconds write_timeout{60};
  auto& call = *request.mutable_call();
  session::AgentMessage message;
  auto& written = *message.mutable_files_written();
  *written.mutable_framework_id() = request.framework_id();
  *written.mutable_result()->mutable_task_id() = call.task_id();
  written.mutable_result()->set_request(call.request());
  auto answer = [self, message](const status& err) {
    auto reply = message;
    if (err)
      reply.mutable_files_written()->mutable_result()->set_error(text_of(err));
    send_to_master(self, std::move(reply));
  };
  const auto* task = self->state.books().tasks.find(
    {id_of<framework_id>(request.framework_id()),
     id_of<task_id>(call.task_id())});
  if (auto err = check_writable(task, call))
    return answer(err);
  self
    ->request(self->state.containers, write_timeout,
              sandbox_write{task->container, task->sandbox,
                            std::move(*call.mutable_files())})
    .then(
      [answer](caf::ok_atom) {
        answer({});
      },
      [answer](const caf::error& reason) {
        answer(reason);
      });
}

} // namespace agora
