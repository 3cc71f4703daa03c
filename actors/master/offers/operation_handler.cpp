// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/offers/operation_handler.hpp"

#include "runtime/resources/reservations.hpp"

#include <algorithm>

namespace agora {

void operation_handler::report(const framework_id& framework,
                               v1::OperationStatus update) {
  if (auto session = context_.frameworks.session_of(framework))
    *context_.out
       .to_scheduler(*session, v1::scheduler::Event::UPDATE_OPERATION_STATUS)
       .mutable_update_operation_status()
       ->mutable_status()
      = std::move(update);
}

void operation_handler::report_failure(const framework_id& framework,
                                       const v1::OperationID& id,
                                       const agent_id& agent,
                                       v1::OperationState state,
                                       const std::string& text) {
  if (id.value().empty())
    return;
  v1::OperationStatus update;
  *update.mutable_operation_id() = id;
  update.set_state(state);
  update.set_message(text);
  if (!agent.empty())
    update.mutable_agent_id()->set_value(agent.text());
  report(framework, std::move(update));
}

void operation_handler::resend(const framework_record& framework) {
  for (const auto& [id, update] : framework.operations)
    report(framework.id, update);
}

void operation_handler::acknowledge(
  const framework_id& framework,
  const v1::scheduler::Call::AcknowledgeOperationStatus& call) {
  const auto& operations = context_.state.find_framework(framework)->operations;
  auto found = operations.find(call.operation_id().value());
  if (found == operations.end() || found->second.uuid().value() != call.uuid())
    return;
  cluster::Entry entry;
  auto& done = *entry.mutable_operation_acknowledged();
  done.mutable_framework_id()->set_value(framework.text());
  done.mutable_operation_id()->set_value(found->first);
  done.set_uuid(call.uuid());
  context_.out.propose(std::move(entry));
}

void operation_handler::reconcile(
  const framework_id& framework,
  const v1::scheduler::Call::ReconcileOperations& call) {
  const auto& finished = context_.state.find_framework(framework)->operations;
  const auto& pending = context_.overlay.operations_of(framework);
  auto answer = [&](const std::string& id, const v1::AgentID& agent) {
    v1::OperationStatus update;
    update.mutable_operation_id()->set_value(id);
    update.set_state(pending.contains(id) ? v1::OPERATION_PENDING
                                          : v1::OPERATION_UNKNOWN);
    if (agent.has_value())
      *update.mutable_agent_id() = agent;
    if (auto found = finished.find(id); found != finished.end())
      update = found->second;
    update.clear_uuid();
    report(framework, std::move(update));
  };
  auto count = std::min<size_t>(call.operations_size(),
                                context_.settings.tasks_per_reconcile);
  for (int i = 0; i < static_cast<int>(count); ++i)
    answer(call.operations(i).operation_id().value(),
           call.operations(i).agent_id());
  if (count > 0)
    return;
  for (const auto& entry : finished)
    answer(entry.first, {});
  for (const auto& id : pending)
    answer(id, {});
}

void operation_handler::remove_volumes(
  const agent_id& agent, const std::vector<session::DestroyedVolume>& volumes) {
  auto session = context_.agents.session_of(agent);
  if (!session)
    return;
  for (const auto& volume : volumes) {
    auto& message = context_.out.to_agent(*session);
    *(volume.has_owner() ? message.mutable_move_volume()
                         : message.mutable_remove_volume())
      = volume;
  }
}

session::VolumeSizes volume_sizes_of(const agent_record& agent) {
  session::VolumeSizes sizes;
  for (const auto& tag : volumes_of(agent.total)) {
    auto& one = *sizes.add_volumes();
    one.set_role(std::string{tag.role()});
    one.set_id(tag.volume()->id);
    one.set_mib(tag.volume()->size.milli() / 1000);
  }
  return sizes;
}

void operation_handler::send_volume_sizes(const agent_id& agent) {
  if (auto session = context_.agents.session_of(agent))
    *context_.out.to_agent(*session).mutable_volume_sizes()
      = volume_sizes_of(*context_.state.find_agent(agent));
}

void operation_handler::volume_removed(const agent_id& agent,
                                       const session::DestroyedVolume& volume) {
  for (const auto& known : context_.state.find_agent(agent)->destroyed) {
    if (known.index() != volume.index() || known.role() != volume.role()
        || known.id() != volume.id() || known.restores() != volume.restores())
      continue;
    cluster::Entry entry;
    entry.mutable_volume_removed()->mutable_agent_id()->set_value(agent.text());
    *entry.mutable_volume_removed()->mutable_volume() = known;
    context_.out.propose(std::move(entry));
  }
}

} // namespace agora
