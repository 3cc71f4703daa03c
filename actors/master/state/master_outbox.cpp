// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/state/master_outbox.hpp"

#include "storage/cluster/cluster_limits.hpp"

namespace agora {

session::MasterMessage& master_outbox::to_agent(session_number session) {
  return agents[session].emplace_back();
}

v1::scheduler::Event&
master_outbox::to_scheduler(session_number session,
                            v1::scheduler::Event::Type type) {
  auto& event = schedulers[session].emplace_back();
  event.set_type(type);
  return event;
}

void master_outbox::refuse_call(const call_origin& from,
                                v1::scheduler::Call::Type type,
                                const status& why) {
  auto& refused = refused_calls[from.session].emplace_back();
  refused.set_call(from.number);
  refused.set_type(type);
  refused.set_code(to_string(code_of(why)));
  refused.set_text(text_of(why));
}

session::ToolResponse& master_outbox::to_tool(session_number session,
                                              uint64_t request_id) {
  auto& response = tools[session].emplace_back();
  response.set_id(request_id);
  return response;
}

void master_outbox::propose(cluster::Entry entry, proposal_context why) {
  proposals.push_back({std::move(entry), std::move(why)});
}

cluster::TasksUpdated& master_outbox::propose_update(size_t bytes,
                                                     bool is_late) {
  auto has_room = [&](const proposal& last) {
    const auto& parts = last.entry.tasks_updated();
    return last.entry.has_tasks_updated()
           && std::holds_alternative<proposed_late_update>(last.why) == is_late
           && parts.statuses_size() + parts.acknowledged_size()
                < updates_per_entry
           && last.update_bytes + bytes <= description_bytes_limit;
  };
  if (proposals.empty() || !has_room(proposals.back()))
    propose({}, is_late ? proposed_late_update{} : proposal_context{});
  proposals.back().update_bytes += bytes;
  return *proposals.back().entry.mutable_tasks_updated();
}

void master_outbox::allocate(allocation_change change) {
  allocations.push_back(std::move(change));
}

void master_outbox::close(session_number session, status reason) {
  closes.emplace_back(session, std::move(reason));
}

bool master_outbox::empty() const {
  return agents.empty() && schedulers.empty() && refused_calls.empty()
         && updated.empty() && state_changes.empty() && state_answers.empty()
         && tools.empty() && proposals.empty() && allocations.empty()
         && queries.empty() && state_reads.empty() && closes.empty()
         && key_roles.empty() && drains.empty();
}

} // namespace agora
