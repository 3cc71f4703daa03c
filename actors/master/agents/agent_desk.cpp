// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/agents/agent_desk.hpp"

#include "actors/master/announcements/agent_announcements.hpp"
#include "actors/master/agents/attachment_sorter.hpp"
#include "actors/master/network/network_handler.hpp"
#include "actors/master/offers/operation_handler.hpp"
#include "runtime/resources/lent_room.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "storage/cluster/record_links.hpp"

#include <map>

namespace agora {

namespace {

/// Of what an agent says about why it leaves.
constexpr size_t reason_bytes_limit = 1024;

/// Notes which of an attached agent's disks are unusable, and repeats the
/// removals that have waited for one. Returns whether anything has changed.
bool take_disk_problems(master_context& context, const agent_record& agent,
                        const session::HostCondition& condition) {
  constexpr size_t problem_bytes_limit = 1024;
  const auto& reported = condition.disk_problems();
  std::map<std::string, std::string> problems;
  for (const auto& disk : sources_of(agent.total))
    if (auto why = reported.find(disk.root); why != reported.end())
      problems[disk.root] = why->second.substr(0, problem_bytes_limit);
  const auto& before = context.agents.of(agent.id).disk_problems;
  if (problems == before)
    return false;
  for (const auto& volume : agent.destroyed)
    if (before.contains(volume.disk()) && !problems.contains(volume.disk()))
      operation_handler{context}.remove_volumes(agent.id, {volume});
  context.agents.set_disk_problems(agent.id, std::move(problems));
  return true;
}

} // namespace

agent_desk::agent_desk(master_context& context, offer_desk& offers)
  : context_(context), offers_(offers) {
  // nop
}

void agent_desk::refuse(session_number session, const status& why) {
  auto& refused = *context_.out.to_agent(session).mutable_refused();
  refused.set_code(to_string(code_of(why)));
  refused.set_text(text_of(why));
  context_.out.close(session, why);
}

void agent_desk::resources_released(const agent_id& agent) {
  auto real = context_.agents.shrinking.find(agent);
  auto* record = context_.state.find_agent(agent);
  if (real == context_.agents.shrinking.end() || record == nullptr)
    return;
  if (auto held = held_by(*record);
      !held || !real_total_of(context_, *record).contains(*held))
    return;
  context_.agents.shrinking.erase(real);
  context_.out.close(
    *context_.agents.session_of(agent),
    fail(errc::session_lost, "attach again to log the smaller resources"));
}

void agent_desk::condition_changed(const agent_id& agent,
                                   const session::HostCondition& condition) {
  auto problem = condition.problem().substr(0, reason_bytes_limit);
  if (!take_disk_problems(context_, *context_.state.find_agent(agent),
                          condition)
      && problem == context_.agents.of(agent).problem)
    return;
  context_.agents.set_problem(agent, std::move(problem));
  announce_withheld(context_, *context_.state.find_agent(agent));
  offers_.rescind_agent(agent);
}

void agent_desk::lending_changed(const agent_id& agent,
                                 session::Lending report) {
  if (report.pause().size() > reason_bytes_limit)
    report.mutable_pause()->resize(reason_bytes_limit);
  context_.agents.set_lending(agent, report);
  const auto& record = *context_.state.find_agent(agent);
  auto left = announce_lendable(context_, record).minus_saturated(record.used);
  if (!left.contains(lent_part(context_.offers.offered_of(agent))))
    offers_.rescind_lent_room(agent);
}

void agent_desk::withdraw(const agent_id& agent) {
  offers_.void_agent(agent);
  context_.agents.detach(agent);
  context_.agents.shrinking.erase(agent);
  context_.out.allocate(agent_withdrawn{agent});
}

void agent_desk::session_lost(session_number session, const status& reason,
                              std::chrono::nanoseconds silent_for) {
  line_.leave(session);
  claims_.drop(session);
  attaching_sessions_.erase(session);
  if (auto agent = context_.agents.agent_of(session)) {
    withdraw(*agent);
    // Sessions are given up long before that. If one was silent for longer,
    // this process did not run: the agent has to have time to come back.
    auto timeout = context_.settings.agent_timeout;
    log_loss(*context_.state.find_agent(*agent), text_of(reason),
             timeout - std::min(silent_for, session_silence(timeout)));
  }
  requeue_claims(session);
}

void agent_desk::log_loss(const agent_record& agent, std::string reason,
                          std::chrono::nanoseconds patience) {
  context_.agents.awaited.set(agent.id, context_.now + patience);
  context_.agents.count_losses(context_.now);
  cluster::Entry entry;
  auto& lost = *entry.mutable_agent_detached();
  lost.mutable_agent_id()->set_value(agent.id.text());
  lost.set_incarnation(agent.incarnation);
  if (reason.size() > reason_bytes_limit)
    reason.resize(reason_bytes_limit);
  lost.set_reason(std::move(reason));
  context_.out.propose(std::move(entry));
}

void agent_desk::applied(const applied_entry& what,
                         const cluster::Entry& entry,
                         const proposal_context& why) {
  for (const auto& change : what.released)
    resources_released(change.agent);
  if (const auto* attachment = std::get_if<proposed_attach>(&why)) {
    welcome(what, *attachment);
    line_.done();
    requeue_claims(attachment->session);
  }
  if (what.agent_changed)
    change_applied(*what.agent_changed);
  if (entry.has_task_adopted() && !what.rejected)
    adoption_applied(entry.task_adopted());
}

void agent_desk::welcome(const applied_entry& applied,
                         const proposed_attach& why) {
  auto& uid = why.request.uid();
  auto newest = attaching_.find(uid);
  auto is_newest = newest->second.number == why.number;
  if (is_newest) {
    attaching_.erase(newest);
    attaching_sessions_.erase(why.session);
  }
  if (applied.rejected) {
    refuse(why.session, applied.rejected);
    if (is_newest)
      attachment_failed(uid);
    return;
  }
  auto& agent = applied.attached->agent;
  auto* record = context_.state.find_agent(agent);
  if (!is_newest) {
    // Another attachment of the same agent follows in the log. What is offered
    // and said before it would be undone by it: nothing is.
    return announce_agent(context_, *record);
  }
  context_.agents.attach(agent, why.session, applied.attached->incarnation,
                         why.request);
  context_.agents.count_losses(context_.now);
  // The answer comes before anything else that the agent is told.
  auto at = context_.out.agents[why.session].size();
  context_.out.to_agent(why.session).mutable_attached();
  auto orphans
    = attachment_sorter{context_, offers_, why.session, *record, why.request}
        .sort_out();
  auto& answer = *context_.out.agents[why.session][at].mutable_attached();
  answer.mutable_agent_id()->set_value(agent.text());
  context_.freed_ports.exchange(agent, why.request, answer);
  if (record->total.has_reservations())
    *answer.mutable_volume_sizes() = volume_sizes_of(*record);
  answer.set_cluster_id(context_.state.cluster_id());
  answer.set_master_hostname(context_.settings.mesos_info.hostname());
  answer.mutable_epoch()->set_generation(context_.own_epoch.generation);
  answer.mutable_epoch()->set_term(context_.own_epoch.term);
  for (auto& orphan : orphans) {
    auto& ref = *answer.add_orphans();
    *ref.mutable_framework_id() = orphan.framework_id();
    *ref.mutable_task_id() = orphan.task_id();
  }
  context_.agents.set_orphans(agent, std::move(orphans));
  auto total = *resources_from_wire(why.request.info().resources());
  if (total_of(total, converted_part(record->total)) != record->total)
    context_.agents.shrinking[agent] = std::move(total);
  context_.network->attached(agent);
  announce_agent(context_, *record);
  operation_handler{context_}.remove_volumes(agent, record->destroyed);
  condition_changed(agent, why.request.host_condition());
  resources_released(agent);
  if (!context_.open_sessions.contains(why.session))
    session_lost(why.session, fail(errc::session_lost, "it ended at once"), {});
}

void agent_desk::attachment_failed(const std::string& uid) {
  auto* agent = context_.state.find_agent_by_uid(uid);
  if (agent == nullptr || !agent->counted()
      || context_.agents.attached(agent->id)
      || context_.agents.awaited.contains(agent->id))
    return;
  // Its older session was given up for this one.
  if (agent->attached())
    return log_loss(*agent, "its new attachment was refused",
                    context_.settings.agent_timeout);
  context_.agents.awaited.set(agent->id,
                              context_.now + context_.settings.agent_timeout);
  context_.agents.count_losses(context_.now);
}

void agent_desk::change_applied(const agent_change& change) {
  if (change.what == agent_change::kind::detached)
    return;
  if (auto session = context_.agents.session_of(change.agent)) {
    withdraw(change.agent);
    context_.out.close(*session, fail(errc::conflict,
                                      "the agent was marked unreachable or "
                                      "gone"));
  }
  context_.agents.awaited.erase(change.agent);
  context_.agents.count_losses(context_.now);
  context_.out.allocate(agent_removed{change.agent});
}

void agent_desk::adoption_applied(const cluster::TaskAdopted& adopted) {
  auto agent = id_of<agent_id>(adopted.agent_id());
  // What is on offer of the agent may overlap with what the task uses.
  offers_.rescind_agent(agent);
  context_.agents.remove_orphan(agent,
                                {id_of<framework_id>(adopted.framework_id()),
                                 id_of<task_id>(adopted.task().task_id())});
  auto session = context_.agents.session_of(agent);
  if (!session)
    return;
  auto& adopt = *context_.out.to_agent(*session).mutable_adopt_task();
  *adopt.mutable_framework_id() = adopted.framework_id();
  *adopt.mutable_task_id() = adopted.task().task_id();
}

} // namespace agora
