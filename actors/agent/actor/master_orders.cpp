// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/actor/agent_masters.hpp"
#include "actors/agent/actor/agent_streams.hpp"
#include "actors/agent/actor/task_usage.hpp"
#include "actors/agent/containerizer/containerizer_actor.hpp"
#include "actors/agent/machine/attachment.hpp"
#include "actors/agent/sandbox/volume_files.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/contract/codes.hpp"
#include "runtime/security/access_guard.hpp"

#include <algorithm>
#include <utility>

namespace agora {

namespace {

void report_node(agent_ptr self, const std::string& request) {
  if (const auto& report = self->state.books().options.node_report) {
    session::AgentMessage answer;
    answer.set_node_report(report(request));
    send_to_master(self, std::move(answer));
  }
}

/// Removes, retains or restores a volume's data, and tells the master once that
/// is durable.
void remove_destroyed_volume(agent_ptr self,
                             const session::DestroyedVolume& volume) {
  // Longer than the containerizer waits for the disk.
  constexpr std::chrono::seconds removal_timeout{900};
  const auto* done = volume.restores()    ? "restored"
                     : volume.has_owner() ? "retained"
                                          : "removed";
  auto answer = [self, volume, done](const status& err) {
    if (err)
      return logfmt::error(
        "volume not {}; it is tried again when the agent "
        "restarts or its disk returns role={} volume={} reason={}",
        done, volume.role(), volume.id(), describe(err));
    // Only the keeper knows whether there was data to restore.
    if (!volume.restores())
      logfmt::info("volume {} role={} volume={}", done, volume.role(),
                   volume.id());
    session::AgentMessage message;
    *message.mutable_volume_removed() = volume;
    send_to_master(self, std::move(message));
  };
  auto directory = volume_directory(self->state.books().options.work_dir,
                                    volume.role(), volume.id(), volume.disk());
  if (volume.restores())
    request_status(
      self, self->state.containers, removal_timeout,
      volume_restore{directory, volume.owner(), volume.former_id()}, answer);
  else
    request_status(
      self, self->state.containers, removal_timeout,
      volume_remove{directory, volume.owner(), {}, volume.role(), volume.id()},
      answer);
}

status check_task_files(const held_task* task, const v1::WriteFiles& call) {
  if (task == nullptr || task->ended())
    return codes::error(errc::not_found, codes::task_not_running,
                        "the task does not run on this agent");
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

/// Carries out a framework's WRITE_FILES, and answers it.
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
    if (auto code = codes::of(err); !code.empty())
      reply.mutable_files_written()->mutable_result()->set_code(code);
    send_to_master(self, std::move(reply));
  };
  const auto* task = self->state.books().tasks.find(
    {id_of<framework_id>(request.framework_id()),
     id_of<task_id>(call.task_id())});
  if (auto err = check_task_files(task, call))
    return answer(err);
  request_status(self, self->state.containers, write_timeout,
                 sandbox_write{task->container, task->sandbox,
                               std::move(*call.mutable_files())},
                 answer);
}

void pull_task_image(agent_ptr self, session::PullTaskImage& order) {
  const auto* task
    = self->state.books().tasks.find({id_of<framework_id>(order.framework_id()),
                                      id_of<task_id>(order.task().task_id())});
  self->send(self->state.containers,
             successor_pull{task != nullptr ? task->container : container_id{},
                            std::move(order)});
}

void master_attached(agent_ptr self, const session::AgentAttached& answer) {
  auto& state = self->state;
  if (auto err = state.machine->attached(answer)) {
    logfmt::error("master refused by this agent; its tasks are left as they "
                  "are reason={}",
                  describe(err));
    give_up_later(self);
    return;
  }
  logfmt::info("agent attached agent={} cluster={} epoch={}.{} orphans={}",
               state.books().identity.agent_id(), answer.cluster_id(),
               answer.epoch().generation(), answer.epoch().term(),
               answer.orphans_size());
  state.masters.accepted(epoch_of(answer.epoch()), self->clock().now());
  state.attached = true;
  state.master_hostname = answer.master_hostname();
  state.disowned = false;
  state.refusal.clear();
  state.attach_deadline.reset();
  state.masters.known().for_each([self](const connector_actor& connector) {
    self->send(connector,
               new_introduction{make_introduction(self->state.books())});
  });
  if (state.csi_report.has_external_volumes())
    send_to_master(self, state.csi_report);
  if (state.lending_report.has_lending())
    send_to_master(self, state.lending_report);
  attach_streams(self);
  request_host_check(self);
  perform(self);
}

/// The cluster has written this agent off, and told its frameworks that their
/// tasks are over: they must not run on.
void disown(agent_ptr self) {
  auto& state = self->state;
  if (std::exchange(state.disowned, true))
    return; // It is refused again and again.
  logfmt::warn("agent marked gone by an operator: it ends what it holds "
               "agent={} tasks={}",
               state.books().identity.agent_id(), state.books().tasks.size());
  state.machine->shut_down_all(now_of(self));
  perform(self);
  attach_streams(self);
}

void master_refused(agent_ptr self, const session::AgentRefused& why) {
  auto gone = why.code() == to_string(errc::agent_gone);
  // It asks again for as long as it runs.
  auto is_new = std::exchange(self->state.refusal, why.text()) != why.text();
  logfmt::log(is_new ? spdlog::level::err : spdlog::level::debug,
              "agent refused by the master{} code={} text=\"{}\"",
              gone ? "" : "; its tasks are left as they are", why.code(),
              why.text());
  if (why.code() == to_string(errc::already_exists))
    self->state.duplicate = true;
  if (gone)
    disown(self);
  give_up_later(self);
}

void message_for_executor(agent_ptr self, session::FrameworkMessage& what) {
  auto& state = self->state;
  auto key = executor_named_in(what);
  if (!state.messages.send(state.books(), key, std::move(*what.mutable_data()),
                           state.events))
    logfmt::debug("framework message dropped framework={} executor={}",
                  key.framework.text(), key.executor.text());
}

void obey(agent_ptr self, session::MasterMessage& what) {
  using message = session::MasterMessage;
  auto& machine = *self->state.machine;
  auto now = now_of(self);
  switch (what.message_case()) {
    case message::kRunTasks:
      if (auto lost = machine.run(*what.mutable_run_tasks(), now))
        logfmt::error("tasks without a usable id ignored count={}", lost);
      if (machine.books().options.guard)
        self->state.owners.note(what.run_tasks().framework());
      return;
    case message::kKillTask:
      if (!machine.kill(what.kill_task(), now))
        logfmt::debug("kill of an unknown task ignored task={}",
                      what.kill_task().task_id().value());
      return;
    case message::kAcknowledge:
      return machine.acknowledge(task_named_in(what.acknowledge()),
                                 what.acknowledge().uuid());
    case message::kShutdownFramework:
      return machine.shut_down(
        id_of<framework_id>(what.shutdown_framework().framework_id()), now);
    case message::kShutdownExecutor:
      return machine.shut_down(what.shutdown_executor(), now);
    case message::kAdoptTask:
      return machine.adopt(task_named_in(what.adopt_task()));
    case message::kIdentityProbe: {
      session::AgentMessage echo;
      *echo.mutable_identity_probe() = what.identity_probe();
      return send_to_master(self, std::move(echo));
    }
    case message::kReportNode:
      return report_node(self, what.report_node());
    case message::kNetwork:
      if (const auto& network = self->state.seams.network)
        network->receive(what.network());
      return;
    case message::kTransfers:
      if (const auto& host = self->state.seams.transfers)
        self->state.transfers.receive(*host, what.transfers());
      return need_flush(self);
    case message::kReportKeys:
      if (const auto& guard = machine.books().options.guard)
        guard->options().tls->request_review();
      return;
    case message::kRemoveVolume:
      return remove_destroyed_volume(self, what.remove_volume());
    case message::kMoveVolume:
      return remove_destroyed_volume(self, what.move_volume());
    case message::kVolumeSizes:
      return self->send(self->state.containers, what.volume_sizes());
    case message::kReclaimDisk:
      return self->send(self->state.containers, what.reclaim_disk());
    case message::kExternalVolumes:
      return self->send(self->state.containers,
                        csi_message{what.external_volumes()});
    case message::kWriteFiles:
      return write_task_files(self, *what.mutable_write_files());
    case message::kPullImage:
      return pull_task_image(self, *what.mutable_pull_image());
    case message::kReadUsage:
      return read_task_usage(self, what.read_usage());
    case message::kResendStatuses:
      return resend_statuses(self, id_of<framework_id>(what.resend_statuses()));
    case message::kFrameworkMessage:
      return message_for_executor(self, *what.mutable_framework_message());
    default:
      return;
  }
}

} // namespace

void handle_master(agent_ptr self, session::MasterMessage& what) {
  if (what.has_refused()) {
    master_refused(self, what.refused());
  } else if (self->state.attached) {
    obey(self, what);
    perform(self);
  } else if (what.has_attached()) {
    master_attached(self, what.attached());
    if (self->state.attached)
      self->send(self->state.containers, what.attached().volume_sizes());
  } else {
    logfmt::warn("message of a master ignored: not attached type={}",
                 static_cast<int>(what.message_case()));
  }
}

} // namespace agora
