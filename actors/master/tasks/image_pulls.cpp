// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/tasks/image_pulls.hpp"

#include "actors/master/access/launch_access.hpp"
#include "actors/master/tasks/launch_sender.hpp"
#include "runtime/validation/container_options.hpp"

namespace agora {

namespace {

/// With its mounts and networks, the agent would set those up too.
v1::ContainerInfo image_part_of(const v1::ContainerInfo& whole) {
  v1::ContainerInfo part;
  part.set_type(whole.type());
  if (whole.has_mesos())
    *part.mutable_mesos() = whole.mesos();
  if (whole.has_image_pin())
    *part.mutable_image_pin() = whole.image_pin();
  if (whole.has_docker()) {
    auto& docker = *part.mutable_docker();
    docker.set_image(whole.docker().image());
    docker.set_force_pull_image(whole.docker().force_pull_image());
    if (whole.docker().has_config())
      *docker.mutable_config() = whole.docker().config();
  }
  return part;
}

status screen_pull(const master_context& context, session_number from,
                   const task_record& running, v1::TaskInfo& task) {
  auto options = read_container(task.container());
  if (!options)
    return options.error();
  if (options->image.empty())
    return fail(errc::invalid_argument, "the container has no image");
  return launch_screen{context.state,
                       context.settings.authority.get(),
                       context.principal_of(from),
                       *running.framework,
                       running.role.text(),
                       context.settings.secrets_key.get()}
    .screen(task, nullptr);
}

void send_pull_result(master_context& context, session_number scheduler,
                      v1::ImagePull result) {
  if (context.is_full(scheduler))
    return;
  context.sending[scheduler].add(result.ByteSizeLong());
  *context.out.to_scheduler(scheduler, v1::scheduler::Event::IMAGE_PULL)
     .mutable_image_pull()
    = std::move(result);
}

} // namespace

void relay_pull_request(master_context& context, const framework_id& framework,
                        session_number from, const v1::PullImage& call) {
  v1::ImagePull result;
  *result.mutable_task_id() = call.task_id();
  result.set_request(call.request());
  const auto* running
    = context.state.find_task({framework, id_of<task_id>(call.task_id())});
  if (running == nullptr || running->terminal())
    return send_pull_result(context, from, std::move(result));
  session::PullTaskImage order;
  auto& task = *order.mutable_task();
  *task.mutable_task_id() = call.task_id();
  *task.mutable_container() = image_part_of(call.container());
  if (auto bad = screen_pull(context, from, *running, task)) {
    result.set_state(v1::ImagePull::FAILED);
    result.set_message("cannot pull its image: " + text_of(bad));
    result.mutable_cause()->set_step(v1::TaskCause::PULL);
    return send_pull_result(context, from, std::move(result));
  }
  auto session = context.agents.session_of(running->agent->id);
  if (!session || !context.open_sessions.contains(*session)
      || context.is_full(*session)) {
    // Without an answer, the scheduler may give up and stop the task.
    result.set_state(v1::ImagePull::PULLING);
    result.set_message("waiting for its agent");
    return send_pull_result(context, from, std::move(result));
  }
  order.mutable_framework_id()->set_value(framework.text());
  order.set_request(call.request());
  *order.mutable_secrets()
    = secrets_to(context, *session, framework, {task}, std::nullopt);
  context.sending[*session].add(order.ByteSizeLong());
  *context.out.to_agent(*session).mutable_pull_image() = std::move(order);
}

void relay_pull_report(master_context& context, const agent_id& agent,
                       const session::TaskImagePull& report) {
  const task_key key{id_of<framework_id>(report.framework_id()),
                     id_of<task_id>(report.result().task_id())};
  const auto* task = context.state.find_task(key);
  auto session = context.frameworks.session_of(key.framework);
  if (session && task != nullptr && task->agent->id == agent)
    send_pull_result(context, *session, report.result());
}

} // namespace agora
