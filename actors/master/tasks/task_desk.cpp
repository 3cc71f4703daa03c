// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/tasks/task_desk.hpp"

#include "actors/master/tasks/executor_shutdown.hpp"
#include "actors/master/tasks/spare_updates.hpp"
#include "actors/master/tasks/task_kills.hpp"
#include "actors/master/state/framework_reports.hpp"
#include "actors/master/tasks/task_statuses.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "storage/cluster/rules/cluster_rules.hpp"

namespace agora {

namespace {

/// Tasks that one entry confirms. An agent that holds more of one framework
/// without having confirmed them says so again when it attaches.
constexpr int tasks_per_confirmation = 10'000;

/// Bounds what one entry does. An agent sends fewer.
constexpr int later_per_status = 8;

/// In Mesos, reconciliation never returns an older state than an update has
/// told. It reads the applied state, so these frameworks get updates once
/// applied.
bool waits_for_log(const framework_record* framework) {
  return framework != nullptr && is_mesos_compatible(framework->info);
}

} // namespace

task_desk::task_desk(master_context& context) : context_(context) {
  // nop
}

// -- sending ------------------------------------------------------------------

void task_desk::forward(const framework_id& framework,
                        const v1::TaskStatus& update) {
  auto session = context_.frameworks.session_of(framework);
  // Who is away hears it on return: from the agent, which sends it again, or
  // from the log.
  if (!session)
    return;
  if (!update.uuid().empty() && context_.is_full(*session)) {
    task_key key{framework, id_of<task_id>(update.task_id())};
    const auto* task = context_.state.find_task(key);
    if (task != nullptr && task->status_uuid() == update.uuid())
      waiting_[*session].push(key, key);
    // Its agent retries any other.
    return;
  }
  deliver(*session, framework, update);
}

v1::TaskStatus& task_desk::deliver(session_number session,
                                   const framework_id& framework,
                                   const v1::TaskStatus& update) {
  if (!unanswered_.empty())
    unanswered_.erase({framework, id_of<task_id>(update.task_id())});
  context_.sending[session].add(update.ByteSizeLong());
  auto& event = context_.out.to_scheduler(session, v1::scheduler::Event::UPDATE);
  return *spare_updates::add_to(event).mutable_status() = update;
}

bool task_desk::is_full(const framework_id& framework) const {
  auto session = context_.frameworks.session_of(framework);
  return session && context_.is_full(*session);
}

void task_desk::resume(session_number session) {
  auto found = waiting_.find(session);
  // The session may have lost its framework to another scheduler.
  if (found == waiting_.end() || !context_.frameworks.framework_of(session))
    return;
  while (!found->second.empty() && !context_.is_full(session)) {
    const auto* task = context_.state.find_task(found->second.pop());
    // A status without a uuid has not waited, and is newer.
    if (task != nullptr && !task->status_uuid().empty())
      forward(task->framework->id, task->latest_status());
  }
}

void task_desk::acknowledge_to_agent(const agent_id& agent, const task_key& key,
                                     const std::string& uuid) {
  auto session = context_.agents.session_of(agent);
  if (!session)
    return;
  auto& note = *context_.out.to_agent(*session).mutable_acknowledge();
  note.mutable_framework_id()->set_value(key.framework.text());
  note.mutable_task_id()->set_value(key.task.text());
  note.set_uuid(uuid);
}

void task_desk::kill_on_agent(const agent_id& agent, const task_key& key,
                              const v1::KillPolicy* policy) {
  if (auto session = context_.agents.session_of(agent))
    send_kill(context_.out, *session, key, policy);
}

// -- from agents --------------------------------------------------------------

void task_desk::confirm(const agent_id& agent,
                        const session::TasksConfirmed& note) {
  cluster::Entry entry;
  auto& confirmed = *entry.mutable_tasks_confirmed();
  auto framework = id_of<framework_id>(note.framework_id());
  for (auto& id : note.task_ids()) {
    auto* task = context_.state.find_task({framework, id_of<task_id>(id)});
    if (task != nullptr && !task->confirmed && task->agent->id == agent
        && confirmed.task_ids_size() < tasks_per_confirmation)
      copy_id(confirmed.add_task_ids(), id);
  }
  if (confirmed.task_ids().empty())
    return;
  copy_id(confirmed.mutable_framework_id(), note.framework_id());
  confirmed.mutable_agent_id()->set_value(agent.text());
  context_.out.propose(std::move(entry));
}

void task_desk::take_statuses(const agent_id& agent,
                              session::TaskStatuses& statuses) {
  for (auto& entry : *statuses.mutable_entries())
    take_status(agent, entry);
}

void task_desk::take_status(const agent_id& agent,
                            session::TaskStatusEntry& reported) {
  auto& update = *reported.mutable_status();
  if (!update.has_state())
    return;
  // An entry of the log holds it, and every member of the cluster.
  if (update.ByteSizeLong() > description_bytes_limit) {
    update.clear_data();
    update.set_message("its data was too large for the master");
    if (update.ByteSizeLong() > description_bytes_limit)
      return;
  }
  task_key key{id_of<framework_id>(reported.framework_id()),
               id_of<task_id>(update.task_id())};
  update.mutable_agent_id()->set_value(agent.text());
  auto launch = launch_id_of(reported.launch_id());
  auto fate = fate_of(context_.state, key, launch, context_.applied_index);
  auto* task = context_.state.find_task(key);
  if (fate != launch_fate::live || task->agent->id != agent)
    return take_unknown(agent, key, update, fate);
  if (!is_terminal(update.state()) && is_terminal(reported.latest_state())
      && is_long_away(key.framework))
    return acknowledge_to_agent(agent, key, update.uuid());
  explain_kill(*task, update);
  screen_networks(*task, update);
  cluster::TaskStatusLogged logged;
  copy_id(logged.mutable_framework_id(), reported.framework_id());
  logged.mutable_status()->Swap(&update);
  logged.set_agent_incarnation(context_.agents.of(agent).incarnation);
  if (!launch.empty())
    set_wire(logged.mutable_launch_id(), launch);
  auto bad = can_log_status(context_.state, logged);
  if (!bad)
    return log_status(*task, std::move(logged), reported);
  update.Swap(logged.mutable_status());
  // It was logged before, and comes again because its framework has not
  // acknowledged it.
  if (!is_terminal(task->state) || task->status_uuid() == update.uuid()) {
    if (!context_.backlog.holds_back(key))
      forward(key.framework, update);
    return;
  }
  // The log has another end for this task, which is final.
  acknowledge_to_agent(agent, key, update.uuid());
  if (!is_terminal(update.state()))
    kill_on_agent(agent, key, nullptr);
}

void task_desk::take_later(const task_record& task,
                           session::TaskStatusEntry& reported,
                           cluster::TaskStatusLogged& logged) {
  if (reported.later().empty() || reported.later_size() > later_per_status
      || reported.ByteSizeLong() > description_bytes_limit)
    return;
  auto state = logged.status().state();
  for (const auto& update : reported.later())
    if (!update.has_state() || update.uuid().empty()
        || update.task_id().value() != *task.id
        || update.agent_id().value() != task.agent->id.text()
        || !may_follow(std::exchange(state, update.state()), update.state()))
      return; // They come again one at a time, and are judged then.
  logged.mutable_later()->Swap(reported.mutable_later());
  for (auto& update : *logged.mutable_later()) {
    explain_kill(task, update);
    screen_networks(task, update);
  }
  context_.counters.count_updates(logged.later_size());
}

void task_desk::log_status(const task_record& task,
                           cluster::TaskStatusLogged logged,
                           session::TaskStatusEntry& reported) {
  const auto& framework = task.framework->id;
  auto session = context_.frameworks.session_of(framework);
  auto is_late = session && context_.is_full(*session);
  if (session && !is_late && !waits_for_log(task.framework)) {
    if (pipelined_.contains(*session))
      take_later(task, reported, logged);
    // Only the newest keeps its uuid: after an acknowledgement of an earlier
    // one, the agent would send the rest again.
    const auto* newest = &logged.status();
    for (const auto& next : logged.later())
      deliver(*session, framework, *std::exchange(newest, &next)).clear_uuid();
    if (!is_terminal(newest->state()))
      deliver(*session, framework, *newest);
  }
  for (auto& update : *logged.mutable_later()) {
    update.clear_task_id();
    update.clear_agent_id();
  }
  auto& entry = context_.out.propose_update(logged.ByteSizeLong(), is_late);
  entry.add_statuses()->Swap(&logged);
}

/// An agent tells of the end of a task when what came before is acknowledged,
/// and what the task holds is free only then. If nobody is there to do so for
/// long, the master does.
bool task_desk::is_long_away(const framework_id& framework) const {
  auto& frameworks = context_.frameworks;
  return !frameworks.connected(framework)
         && context_.now - frameworks.away_since(framework, context_.started)
              >= context_.settings.framework_reattach_timeout;
}

void task_desk::take_unknown(const agent_id& agent, const task_key& key,
                             const v1::TaskStatus& update, launch_fate fate) {
  // Orphans are held by their agent and report nothing.
  if (context_.agents.find_orphan(agent, key) != nullptr)
    return;
  // The task of this name is somewhere else.
  if (fate == launch_fate::live) {
    if (is_terminal(update.state()))
      acknowledge_to_agent(agent, key, update.uuid());
    return;
  }
  // A framework that runs may still want to hear of a task that the log does
  // not know.
  if (fate == launch_fate::unknown
      && context_.state.find_framework(key.framework) != nullptr)
    return forward(key.framework, update);
  acknowledge_to_agent(agent, key, update.uuid());
  // A launch that follows on the same agent ends the earlier one. A kill would
  // arrive after it, and mean the later one.
  auto* later = context_.state.find_task(key);
  auto followed
    = later != nullptr && later->agent->id == agent && !later->terminal();
  if (fate == launch_fate::over && !is_terminal(update.state()) && !followed)
    kill_on_agent(agent, key, nullptr);
}

void task_desk::executor_ended(const agent_id& agent,
                               const session::ExecutorEnded& note) {
  auto framework = id_of<framework_id>(note.framework_id());
  executor_key key{framework, id_of<executor_id>(note.executor_id())};
  if (auto session = context_.frameworks.session_of(framework)) {
    auto& event
      = context_.out.to_scheduler(*session, v1::scheduler::Event::FAILURE);
    auto& failure = *event.mutable_failure();
    failure.mutable_agent_id()->set_value(agent.text());
    *failure.mutable_executor_id() = note.executor_id();
    failure.set_status(note.status());
  }
  if (context_.state.find_executor(agent, key) == nullptr)
    return;
  cluster::Entry entry;
  auto& ended = *entry.mutable_executor_ended();
  copy_id(ended.mutable_framework_id(), note.framework_id());
  ended.mutable_agent_id()->set_value(agent.text());
  copy_id(ended.mutable_executor_id(), note.executor_id());
  context_.out.propose(std::move(entry));
}

void task_desk::message_to_framework(const agent_id& agent,
                                     const session::FrameworkMessage& message) {
  auto session = context_.frameworks.session_of(
    id_of<framework_id>(message.framework_id()));
  if (!session)
    return;
  auto& event
    = context_.out.to_scheduler(*session, v1::scheduler::Event::MESSAGE);
  auto& note = *event.mutable_message();
  note.mutable_agent_id()->set_value(agent.text());
  *note.mutable_executor_id() = message.executor_id();
  note.set_data(message.data());
}

// -- from frameworks ----------------------------------------------------------

void task_desk::acknowledge(const framework_id& framework,
                            const v1::scheduler::Call::Acknowledge& call) {
  task_key key{framework, id_of<task_id>(call.task_id())};
  const auto* task = context_.state.find_task(key);
  if (task != nullptr && task->terminal()
      && task->status_uuid() == call.uuid()) {
    auto& done
      = *context_.out.propose_update(call.ByteSizeLong()).add_acknowledged();
    done.mutable_framework_id()->set_value(framework.text());
    copy_id(done.mutable_task_id(), call.task_id());
    done.set_uuid(call.uuid());
    return;
  }
  // A terminal state's acknowledgement must be logged before its agent forgets
  // the task; what does not fit the log's state is of an update that came
  // before, or of one that the log does not know.
  acknowledge_to_agent(task != nullptr ? task->agent->id
                                       : id_of<agent_id>(call.agent_id()),
                       key, call.uuid());
}

void task_desk::kill(const framework_id& framework,
                     const v1::scheduler::Call::Kill& call) {
  task_key key{framework, id_of<task_id>(call.task_id())};
  auto* task = context_.state.find_task(key);
  // A launch that is in flight is applied before this request.
  if (context_.overlay.contains(key) || (task != nullptr && !task->terminal()))
    return request_kill(framework, call);
  if (task == nullptr) {
    // Not (or no longer) there: say what it is, as for a reconciliation.
    auto* record = context_.state.find_framework(framework);
    auto agent = id_of<agent_id>(call.agent_id());
    if (!try_answer(*record, key.task, agent))
      answer_later(key, agent);
  }
}

void task_desk::request_kill(const framework_id& framework,
                             const v1::scheduler::Call::Kill& call) {
  kill_order order{{framework, id_of<task_id>(call.task_id())},
                   session::KillCause::FRAMEWORK,
                   context_.state.find_framework(framework)->info.name()};
  // Nothing that this version does not know gets into the log.
  if (call.has_kill_policy()) {
    auto& policy = order.policy.emplace();
    if (call.kill_policy().grace_period().nanoseconds() >= 0
        && call.kill_policy().has_grace_period())
      policy.mutable_grace_period()->set_nanoseconds(
        call.kill_policy().grace_period().nanoseconds());
  }
  propose_kill(context_, order);
}

// -- applied entries ----------------------------------------------------------

void task_desk::applied(const applied_entry& what,
                        const cluster::Entry& entry,
                        const proposal_context& why) {
  reservations_.reset();
  transitions_applied(what,
                      (entry.task_status().has_agent_incarnation()
                       || entry.has_tasks_updated())
                        && !std::holds_alternative<proposed_late_update>(why));
  for (const auto& done : what.acknowledged)
    acknowledge_to_agent(done.agent, done.key, done.uuid);
  if (what.kill)
    kill_applied(*what.kill);
  if (what.agent_changed
      && what.agent_changed->what != agent_change::kind::detached)
    agent_lost(what.agent_changed->agent);
}

void task_desk::transitions_applied(const applied_entry& applied,
                                    bool reported) {
  for (auto& change : applied.transitions) {
    if (change.became_terminal)
      context_.ended_tasks.add(change.to);
    if (change.became_terminal
        && change.status.reason()
             == v1::TaskStatus::REASON_CONTAINER_LIMITATION_MEMORY)
      ++context_.memory_kills;
    if (change.became_terminal && change.to != v1::TASK_FINISHED
        && change.to != v1::TASK_KILLED)
      ++context_.frameworks.tallies[change.key.framework].task_failures;
    const auto* owner = context_.state.find_framework(change.key.framework);
    if (change.became_terminal && owner != nullptr && !owner->has_ended())
      ++context_.frameworks.tallies[owner->id].ended_tasks.at(change.to);
    if (!reported || change.became_terminal || waits_for_log(owner))
      forward(change.key.framework, change.status);
  }
}

void task_desk::agent_lost(const agent_id& agent) {
  context_.state.for_each_framework([&](const framework_record& framework) {
    auto session = context_.frameworks.session_of(framework.id);
    if (session && is_mesos_compatible(framework.info))
      context_.out.to_scheduler(*session, v1::scheduler::Event::FAILURE)
        .mutable_failure()
        ->mutable_agent_id()
        ->set_value(agent.text());
    return true;
  });
  auto* record = context_.state.find_agent(agent);
  if (record == nullptr)
    return;
  for (auto* task : record->tasks)
    if (task->terminal() && !context_.backlog.holds_back(task->key()))
      forward(task->framework->id, task->latest_status());
}

void task_desk::kill_applied(const kill_requested& kill) {
  const auto& task = *context_.state.find_task(kill.key);
  const auto& cause = task.kill_cause;
  if (kill.is_first)
    ++context_.kills.at(cause ? cause->kind() : session::KillCause::UNKNOWN);
  // A kill could overtake the SHUTDOWN, and give the task less grace. An order
  // from before a restore may not be sent.
  if (kill.is_first && !kill.policy && task.precedes_shutdown()
      && task.pending_shutdown().generation == context_.own_epoch.generation)
    return;
  if (task.is_kill_due())
    kill_on_agent(kill.agent, kill.key, kill.policy ? &*kill.policy : nullptr);
}

} // namespace agora
