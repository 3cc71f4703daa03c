// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/agents/agent_desk.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/validation/required_fields.hpp"
#include "storage/cluster/record_links.hpp"

namespace agora {

// How agent_desk judges an agent's request to attach, up to its proposal.

namespace {

status check_request(const session::AttachAgent& request,
                     const epoch& own_epoch) {
  if (request.uid().empty())
    return fail(errc::invalid_argument, "uid is empty");
  if (auto bad = check_required(request.info(), "info"))
    return bad;
  if (request.info().ByteSizeLong() + request.software().size()
        + request.boot_id().size() + request.process().size()
      > description_bytes_limit)
    return fail(errc::too_large, "info, software and boot_id are larger than "
                                   + std::to_string(description_bytes_limit)
                                   + " bytes");
  auto total = resources_from_wire(request.info().resources());
  if (!total)
    return fail(errc::invalid_resources,
                "info.resources: " + text_of(total.error()));
  if (!converted_part(*total).empty())
    return fail(errc::invalid_resources,
                "info.resources: only static reservations may be configured");
  epoch seen{request.epoch().generation(), request.epoch().term()};
  if (seen > own_epoch)
    return fail(errc::stale_epoch,
                "the agent obeys epoch " + to_string(seen)
                  + "; this master leads with " + to_string(own_epoch) + " only"
                  + (seen.generation > own_epoch.generation
                       ? "; restore its backup with 'agorad "
                         "restore --generation "
                           + std::to_string(seen.generation + 1) + "'"
                       : ""));
  return {};
}

/// Whether the agent was admitted before a restore that has lost its record.
bool is_newer_than_backup(const master_context& context,
                          const session::AttachAgent& request) {
  return request.epoch().generation() != 0
         && request.epoch().generation() < context.own_epoch.generation
         && !request.agent_id().value().empty()
         && context.state.find_agent_by_uid(request.uid()) == nullptr;
}

/// The agent checks that its running tasks fit, but knows no idle reservation.
bool running_tasks_fit(const agent_record& agent,
                       const session::AttachAgent& request) {
  auto converted = converted_part(agent.total);
  auto configured = resources_from_wire(request.info().resources());
  if (converted.empty() || !configured)
    return true;
  resources running;
  for (const auto& task : request.tasks())
    if (auto amount = resources_from_wire(task.info().resources());
        amount && !is_terminal(task.latest_status().state()))
      static_cast<void>(running.add(without_shared(*amount)));
  return total_of(*configured, converted)
    .contains(running.intersected(agent.total));
}

/// An agent may return with less than the log says it holds, because tasks
/// ended while it was away. The log accepts no such total, and the agent cannot
/// report the ends unless it is attached; so the log gets the difference on
/// top.
void cover_held_resources(const agent_record& agent, v1::AgentInfo& info) {
  auto held = held_by(agent);
  auto total = resources_from_wire(info.resources());
  if (!held || !total)
    return;
  auto lacking
    = held->minus_saturated(total_of(*total, converted_part(agent.total)));
  if (!lacking.empty() && !total->add(lacking))
    *info.mutable_resources() = resources_to_wire(*total);
}

/// The name to bind the agent to; empty for none. An agent keeps its
/// certificate's name until that is revoked, so that no other can take over its
/// tasks.
result<std::string> certificate_name(const master_context& context,
                                     session_number session,
                                     const agent_record* known) {
  auto who = context.principal_of(session);
  if (!who)
    return std::string{};
  if (known != nullptr && !known->node.empty() && known->node != who->id()
      && (!is_authenticated(who)
          || context.state.access().find(access_keys::revoked, known->node)
               == nullptr))
    return fail(
      errc::permission_denied,
      "agent " + known->id.text()
        + " has another certificate; if that is lost, run `agora node revoke "
        + known->id.text() + "`");
  return who->id();
}

} // namespace

void agent_desk::attach(session_number session, session::AttachAgent& request) {
  line_.join(session, std::move(request));
  attach_next();
}

void agent_desk::attach_next() {
  while (auto next = line_.next())
    if (defer_if_held(next->session, next->request)) {
      line_.done();
    } else if (auto bad = propose(next->session, next->request)) {
      refuse(next->session, bad);
      line_.done();
    }
}

bool agent_desk::defer_if_held(session_number session,
                               session::AttachAgent& request) {
  session_number holder = 0;
  std::string_view process;
  auto pending = attaching_.find(request.uid());
  auto* known = context_.state.find_agent_by_uid(request.uid());
  if (pending != attaching_.end()) {
    holder = pending->second.session;
    process = pending->second.process;
  } else if (known != nullptr) {
    holder = context_.agents.session_of(known->id).value_or(0);
    process = context_.agents.of(known->id).process;
  }
  if (process == request.process() || holder == session
      || !context_.open_sessions.contains(holder))
    return false;
  // A pending holder is probed once it is attached.
  if (pending == attaching_.end())
    context_.out.to_agent(holder).mutable_identity_probe()->set_claim(session);
  claims_.add({session, holder, std::move(request)});
  return true;
}

void agent_desk::requeue_claims(session_number holder) {
  for (auto& claim : claims_.take_all(holder))
    line_.join(claim.session, std::move(claim.request));
  attach_next();
}

void agent_desk::probe_answered(const agent_id& agent,
                                const session::IdentityProbe& probe) {
  auto claim = claims_.take(probe.claim(), *context_.agents.session_of(agent));
  if (!claim)
    return;
  auto info = context_.state.find_agent(agent)->info();
  refuse(claim->session,
         fail(errc::already_exists,
              "agent " + agent.text() + " already runs at " + info.hostname()
                + ":" + std::to_string(info.port())
                + "; one of the two work directories is a copy of the other. "
                  "Stop the agent on the copy and empty its work directory; "
                  "restart this one if it is the original"));
}

status agent_desk::propose(session_number session,
                           session::AttachAgent& request) {
  if (auto bad = check_request(request, context_.own_epoch))
    return bad;
  if (auto bad = check_session(session, request.uid()))
    return bad;
  cluster::Entry entry;
  auto* known = context_.state.find_agent_by_uid(request.uid());
  auto node = certificate_name(context_, session, known);
  if (!node) {
    context_.audit_refusal(session, "attach_agent", request.uid(),
                           node.error());
    return node.error();
  }
  if (known == nullptr) {
    if (!request.agent_id().value().empty()
        && !is_newer_than_backup(context_, request))
      return fail(errc::not_found,
                  "agent " + request.agent_id().value()
                    + " is not known to this cluster; if its work "
                      "directory comes from another one, start it with "
                      "an empty one");
    auto& admitted = *entry.mutable_agent_admitted();
    admitted.set_uid(request.uid());
    if (!request.agent_id().value().empty())
      copy_id(admitted.mutable_agent_id(), request.agent_id());
    admitted.set_incarnation(request.incarnation());
    *admitted.mutable_info() = request.info();
    admitted.set_software(request.software());
    if (!node->empty())
      admitted.set_node(*node);
    admitted.set_boot_id(request.boot_id());
    if (auto bad = can_admit(context_.state, admitted))
      return bad;
  } else {
    auto& claimed = request.agent_id().value();
    if (!claimed.empty() && claimed != known->id.text())
      return fail(errc::conflict, "the agent calls itself " + claimed
                                    + ", and is known here as "
                                    + known->id.text());
    auto& attached = *entry.mutable_agent_attached();
    attached.mutable_agent_id()->set_value(known->id.text());
    attached.set_incarnation(request.incarnation());
    *attached.mutable_info() = request.info();
    if (running_tasks_fit(*known, request))
      cover_held_resources(*known, *attached.mutable_info());
    attached.set_software(request.software());
    if (!node->empty())
      attached.set_node(*node);
    attached.set_boot_id(request.boot_id());
    if (auto bad = can_attach(context_.state, attached))
      return bad;
    // What was on offer is void from here on, so that nothing is accepted
    // between this proposal and its application.
    if (auto older = context_.agents.session_of(known->id)) {
      withdraw(known->id);
      if (*older != session)
        context_.out.close(
          *older, fail(errc::stale_incarnation, "the agent attached anew"));
    }
  }
  auto& newest = attaching_[request.uid()];
  if (newest.number != 0 && newest.session != session)
    context_.out.close(
      newest.session, fail(errc::stale_incarnation, "the agent attached anew"));
  newest = {++last_proposed_, session, request.process()};
  attaching_sessions_[session] = request.uid();
  context_.out.propose(
    std::move(entry),
    proposed_attach{session, last_proposed_, std::move(request)});
  return {};
}

status agent_desk::check_session(session_number session,
                                 const std::string& uid) const {
  auto other = false;
  if (auto agent = context_.agents.agent_of(session)) {
    auto* record = context_.state.find_agent(*agent);
    other = record == nullptr || record->uid != uid;
  }
  if (auto found = attaching_sessions_.find(session);
      found != attaching_sessions_.end())
    other = other || found->second != uid;
  if (!other)
    return {};
  return fail(errc::conflict, "this session belongs to another agent already");
}

} // namespace agora
