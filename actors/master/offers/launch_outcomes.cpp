// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/announcements/agent_announcements.hpp"
#include "actors/master/offers/offer_desk.hpp"
#include "actors/master/tasks/executor_shutdown.hpp"
#include "actors/master/tasks/task_statuses.hpp"

#include <vector>

namespace agora {

// How offer_desk tells frameworks, agents and the allocator what became of a
// launch: refused at once, rejected by the log, or applied.

namespace {

template <class F>
void for_each_accepted_task(const v1::scheduler::Call::Accept& call, F f) {
  for (auto& operation : call.operations()) {
    for (auto& task : operation.launch().task_infos())
      f(task);
    for (auto& task : operation.launch_group().task_group().tasks())
      f(task);
  }
}

} // namespace

void offer_desk::send_status(const framework_id& framework,
                             v1::TaskStatus update) {
  context_.ended_tasks.add(update.state());
  context_.counters.count_end(update);
  auto session = context_.frameworks.session_of(framework);
  if (!session)
    return;
  ++context_.frameworks.tallies[framework].ended_tasks.at(update.state());
  auto& event
    = context_.out.to_scheduler(*session, v1::scheduler::Event::UPDATE);
  *event.mutable_update()->mutable_status() = std::move(update);
}

void offer_desk::refuse_all(const framework_id& framework,
                            const v1::scheduler::Call::Accept& call,
                            v1::TaskStatus::Reason reason, const status& why) {
  auto* record = context_.state.find_framework(framework);
  auto aware = record != nullptr && record->partition_aware;
  master_verdict verdict{dropped_or_lost(aware), reason, text_of(why)};
  if (reason == v1::TaskStatus::REASON_TASK_GROUP_INVALID)
    verdict.state = v1::TASK_ERROR;
  for_each_accepted_task(call, [&](const v1::TaskInfo& task) {
    if (task.task_id().value().empty())
      return; // Nobody could tell which one is meant.
    send_status(framework, make_status(id_of<task_id>(task.task_id()),
                                       id_of<agent_id>(task.agent_id()),
                                       verdict, context_.wall));
  });
  for (auto& operation : call.operations())
    operations_.report_failure(framework, operation.id(), {},
                               v1::OPERATION_ERROR, text_of(why));
}

void offer_desk::answer_refusals(const framework_id& framework,
                                 const call_origin& from, const agent_id& agent,
                                 const accept_plan& plan) {
  for (const auto& [target, reason] : plan.denied)
    context_.audit_refusal(from.session, "accept", target, reason);
  for (auto& refused : plan.refused) {
    auto state = v1::TASK_ERROR;
    if (refused.reason == v1::TaskStatus::REASON_INVALID_OFFERS)
      state = dropped_or_lost(
        context_.state.find_framework(framework)->partition_aware);
    else
      ++context_.frameworks.tallies[framework].task_failures;
    auto update
      = make_status(id_of<task_id>(refused.task), agent,
                    {state, refused.reason, refused.text}, context_.wall);
    if (!refused.executor.value().empty())
      *update.mutable_executor_id() = refused.executor;
    send_status(framework, std::move(update));
  }
  for (auto& refused : plan.operations) {
    if (refused.id.value().empty())
      context_.out.refuse_call(from, v1::scheduler::Call::ACCEPT,
                               fail(errc::invalid_argument, refused.text));
    operations_.report_failure(framework, refused.id, agent,
                               v1::OPERATION_ERROR, refused.text);
  }
}

void offer_desk::applied(const applied_entry& what, const cluster::Entry& entry,
                         proposal_context& why) {
  // A launch moves resources out of its offers; all others move them alone.
  if (auto* launch = std::get_if<proposed_accept>(&why)) {
    launch_applied(what, entry.tasks_accepted(), std::move(*launch));
    return launches_.release_calls(entry.tasks_accepted());
  }
  if (auto* gang = std::get_if<proposed_gang>(&why))
    return gang_applied(what, entry.gang_accepted(), std::move(*gang));
  for (const auto& change : what.acquired)
    if (!what.attached) // An attached agent is reported as a whole.
      context_.out.allocate(
        used_added{change.framework, change.role, change.agent, change.amount});
  for (const auto& change : what.released) {
    context_.out.allocate(used_released{change.framework, change.role,
                                        change.agent, change.amount});
    context_.freed_ports.add(change.agent, change.amount);
  }
  for (const auto& agent : what.evicted_agents)
    context_.freed_ports.erase(agent);
  if (entry.has_shutdown_requested() && !what.rejected)
    launches_.send(
      order_in(entry.shutdown_requested(),
               {context_.state.current_epoch().generation, what.index}));
}

void offer_desk::settle_resources(const applied_entry& applied,
                                  const proposed_accept& why) {
  // An agent that went away took its offers with it; what its tasks use counts
  // for their framework all the same.
  auto attached = context_.agents.attached(why.agent);
  auto converts = why.converted && !applied.rejected;
  if (converts && !attached)
    return announce_agent(context_, *context_.state.find_agent(why.agent));
  if (converts)
    context_.out.allocate(offered_converted{why.framework, why.role, why.agent,
                                            why.amount, *why.converted});
  auto left = converts ? *why.converted : why.amount;
  for (auto& change : applied.acquired) {
    // More than was planned if an executor that ran then has ended since, and
    // starts again.
    auto planned = attached ? left.intersected(change.amount) : resources{};
    auto more = change.amount.minus_saturated(planned);
    left = left.minus_saturated(planned);
    if (!planned.empty())
      context_.out.allocate(offered_used{change.framework, change.role,
                                         change.agent, std::move(planned)});
    if (more.empty())
      continue;
    context_.out.allocate(
      used_added{change.framework, change.role, change.agent, std::move(more)});
    // An outstanding offer may hold these resources.
    rescind_agent(change.agent);
  }
  if (attached && !left.empty())
    context_.out.allocate(offered_returned{why.framework, why.role, why.agent,
                                           std::move(left), why.refuse_for});
}

void offer_desk::launch_applied(const applied_entry& applied,
                                const cluster::TasksAccepted& entry,
                                proposed_accept why) {
  context_.overlay.remove(entry, why.amount, why.executors);
  settle_resources(applied, why);
  // Before anything is heard of the tasks that use what they have made.
  for (auto& finished : applied.operations)
    operations_.report(why.framework, finished);
  operations_.remove_volumes(why.agent, applied.destroyed);
  if (!entry.operations().empty())
    operations_.send_volume_sizes(why.agent);
  if (applied.rejected) {
    for (auto& operation : entry.operations())
      operations_.report_failure(why.framework, operation.id(), why.agent,
                                 v1::OPERATION_DROPPED,
                                 text_of(applied.rejected));
    auto* record = context_.state.find_framework(why.framework);
    auto aware = record != nullptr && record->partition_aware;
    auto attached = context_.agents.attached(why.agent);
    master_verdict verdict{dropped_or_lost(aware),
                           attached ? v1::TaskStatus::REASON_INVALID_OFFERS
                                    : v1::TaskStatus::REASON_AGENT_DISCONNECTED,
                           text_of(applied.rejected)};
    for (auto& launch : why.launches)
      for (auto& task : launch.tasks)
        send_status(why.framework,
                    make_status(id_of<task_id>(task.task_id()), why.agent,
                                verdict, context_.wall));
    return;
  }
  std::vector<bool> refused(why.launches.size(), false);
  for (auto& task : applied.refused) {
    refused[task.place] = true;
    auto reason = task.in_group ? v1::TaskStatus::REASON_TASK_GROUP_INVALID
                                : v1::TaskStatus::REASON_TASK_INVALID;
    send_status(why.framework,
                make_status(task.key.task, why.agent,
                            {v1::TASK_ERROR, reason, text_of(task.reason)},
                            context_.wall));
  }
  for (auto& task : applied.started)
    why.launches[task.place].launch = task.launch;
  std::vector<proposed_launch> launches;
  for (size_t i = 0; i < why.launches.size(); ++i)
    if (!refused[i])
      launches.push_back(std::move(why.launches[i]));
  if (!launches.empty())
    launches_.send(why.agent, why.framework, std::move(launches));
}

} // namespace agora
