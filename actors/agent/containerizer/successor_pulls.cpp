// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/successor_pulls.hpp"

#include "actors/agent/containerizer/launch_progress.hpp"
#include "runtime/isolation/image_cache.hpp"

namespace agora {

namespace {

void send_pull_report(containerizer_ptr self, session::TaskImagePull report) {
  if (auto agent = caf::actor_cast<agent_actor>(self->state.options.agent))
    self->send(agent, std::move(report));
}

void pull_ended(containerizer_ptr self, image_pull& pull) {
  auto& result = *pull.report.mutable_result();
  const auto* puller = find_container(self, pull.puller);
  const auto* failed = puller != nullptr && puller->end
                         ? std::get_if<container_failed>(&*puller->end)
                         : nullptr;
  if (result.state() == v1::ImagePull::PULLING) {
    result.set_state(v1::ImagePull::SKIPPED);
    if (failed != nullptr && !failed->cancelled) {
      result.set_state(v1::ImagePull::FAILED);
      result.set_message(failed->text);
      *result.mutable_cause() = failed->cause;
    }
  }
  send_pull_report(self, pull.report);
}

void begin_pull(containerizer_ptr self, held_container& running,
                session::PullTaskImage order, session::TaskImagePull report) {
  // The files of an earlier agent process's puller may not be gone yet.
  const container_id id{
    running.what.container.text() + "-next-"
    + std::to_string(to_nanoseconds(self->state.options.clock()))};
  auto start = configure_task({}, {}, order.task(), {}, id, {});
  auto config = std::make_shared<container_config>(*start.config);
  config->resources = running.what.config->resources;
  start.config = std::move(config);
  start.shares_sandbox = true;
  // With a group, it needs no entry among the users of the host or the image.
  start.command.set_user("0:0");
  start.secrets = std::make_shared<session::LaunchSecrets>(
    std::move(*order.mutable_secrets()));
  auto pull = running.pull = std::make_shared<image_pull>(
    image_pull{running.what.container, id, std::move(report)});
  auto ended = [self, pull](const status&) {
    pull_ended(self, *pull);
  };
  if (auto err = add_container(self, std::move(start), {}, ended))
    return ended(err);
  if (auto* puller = find_container(self, id))
    puller->pull = pull;
}

} // namespace

void pull_for_successor(containerizer_ptr self, successor_pull what) {
  session::TaskImagePull report;
  *report.mutable_framework_id() = what.order.framework_id();
  auto& result = *report.mutable_result();
  *result.mutable_task_id() = what.order.task().task_id();
  result.set_request(what.order.request());
  auto* running = find_container(self, what.container);
  if (running == nullptr || !running->what.config || running->end
      || !self->state.options.host)
    return send_pull_report(self, std::move(report));
  result.set_state(v1::ImagePull::PULLING);
  auto pull = running->pull;
  if (pull && pull->report.result().request() == result.request()) {
    // The answer must not wait for the disk, so it has the last reading.
    send_pull_report(self, pull->report);
    return read_pull_progress(
      self, pull->puller, [pull](const std::string& progress) {
        if (pull->report.result().state() == v1::ImagePull::PULLING)
          pull->report.mutable_result()->set_message(progress);
      });
  }
  send_pull_report(self, report);
  // A task has one pull at a time. The next call begins the new one.
  if (pull && find_container(self, pull->puller) != nullptr)
    cancel_pull(self, *running);
  else
    begin_pull(self, *running, std::move(what.order), std::move(report));
}

void finish_pull(containerizer_ptr self, held_container& puller) {
  auto& result = *puller.pull->report.mutable_result();
  result.set_state(v1::ImagePull::PULLED);
  result.clear_message();
  // The puller's lease ends now, and the successor may start much later.
  image_cache{self->state.options.work_dir}.share_lease(
    puller.pull->puller.text(), puller.pull->running.text());
  if (puller.what.config->options.resolves_tag)
    result.set_image_digest(
      self->state.options.host->resolved_digest(puller.what.container));
  phase_failed(self, container_id{puller.what.container}, {});
}

void cancel_pull(containerizer_ptr self, const held_container& which) {
  if (auto* puller = which.pull && !only_pulls(which)
                       ? find_container(self, which.pull->puller)
                       : nullptr)
    advance(self, container_id{which.pull->puller},
            puller->machine.signal(kill_mode::kill));
}

} // namespace agora
