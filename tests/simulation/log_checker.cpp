// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/log_checker.hpp"

#include "runtime/resources/lent_room.hpp"
#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resource_operations.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/resources/resources_text.hpp"

#include <utility>

namespace agora::simulation {

log_checker::log_checker(world& sim, simulated_cluster& cluster)
  : sim_(sim),
    log_(sim, cluster, [this](auto& raw, auto& entry, auto& applied) {
      take(raw, entry, applied);
    }) {
  // nop
}

void log_checker::violated(const std::string& text) {
  sim_.violated("log entry " + std::to_string(log_.index() + 1) + ": " + text);
}

bool log_checker::has_ended(const framework_id& framework) const {
  auto found = frameworks_.find(framework);
  return found != frameworks_.end() && found->second.ended;
}

void log_checker::take(const log_entry& raw, const cluster::Entry& entry,
                       const applied_entry& applied) {
  check_order(raw, entry);
  moments_.take(state(), applied, entry);
  if (applied.rejected) {
    ++rejected_;
    return;
  }
  check(entry, applied);
  if (auto wrong = sharing_.check(state(), entry, applied); !wrong.empty())
    violated(wrong);
  if (const auto& reported = entry.retained_reported(); entry.has_retained_reported()
      && std::ssize(state().find_agent(id_of<agent_id>(reported.agent_id()))->retained) != reported.volumes_size())
    violated("an agent's retained volumes are not those of its last report");
  if (entry.has_resources_changed())
    touched_.insert(id_of<agent_id>(entry.resources_changed().agent_id()));
  for (auto& agent : std::exchange(touched_, {}))
    check_amounts(agent);
}

void log_checker::check_order(const log_entry& raw,
                              const cluster::Entry& entry) {
  if (raw.term < term_)
    violated("its term " + std::to_string(raw.term) + " comes after "
             + std::to_string(term_));
  term_ = raw.term;
  if (entry.proposed_ns() < proposed_ns_)
    violated("its time goes back");
  proposed_ns_ = entry.proposed_ns();
  if (entry.has_cluster_founded() == std::exchange(founded_, true))
    violated("a cluster is founded once, by its first command");
  if (!entry.has_term_started())
    return;
  auto& wire = entry.term_started().epoch();
  epoch started{wire.generation(), wire.term()};
  if (started <= epoch_)
    violated("epoch " + to_string(started) + " comes after "
             + to_string(epoch_));
  if (started.term != raw.term)
    violated("it announces another term than its own");
  epoch_ = started;
}

void log_checker::check(const cluster::Entry& entry,
                        const applied_entry& applied) {
  if (applied.attached)
    check_attachment(applied);
  if (applied.agent_changed)
    change_agent(*applied.agent_changed);
  if (applied.agent_changed
      && applied.agent_changed->what == agent_change::kind::gone)
    subnets_.erase(applied.agent_changed->agent);
  check_network(entry.network_changed());
  follow_growth(entry.resources_changed());
  if (entry.has_framework_subscribed()) {
    auto& known = frameworks_[applied.subscribed->framework];
    if (applied.subscribed->incarnation <= known.incarnation || known.ended)
      violated("a subscription does not raise the incarnation of framework "
               + applied.subscribed->framework.text());
    known.incarnation = applied.subscribed->incarnation;
  }
  if (entry.has_tasks_accepted())
    check_launch(entry.tasks_accepted(), applied);
  for (const auto& part : entry.gang_accepted().parts())
    check_launch(part, applied);
  for (auto& started : applied.executors_started) {
    auto& place = agents_[started.agent];
    place.executors[started.key] = started.amount;
    place.used += started.amount;
    touched_.insert(started.agent);
  }
  for (auto& change : applied.transitions)
    check_transition(change, applied.ended.has_value());
  for (auto& ended : applied.executors_ended) {
    auto& place = agents_[ended.agent];
    if (place.executors.erase(ended.key) > 0 && place.counted)
      place.used -= ended.amount;
    touched_.insert(ended.agent);
  }
  if (applied.kill)
    check_kill(applied.kill->key, entry.kill_requested().cause());
  for (const auto& done : applied.acknowledged)
    check_acknowledgement(done);
  if (applied.ended)
    frameworks_[applied.ended->framework].ended = true;
}

void log_checker::follow_growth(const session::ChangeResources& change) {
  for (const auto& operation : change.operations()) {
    if (!operation.has_grow_volume())
      continue;
    auto step = *conversion_of(operation);
    auto before = step.consumed.filtered([](const resource_tag& tag) {
      return tag.volume() != nullptr;
    });
    auto grow = [&](resources& amount) {
      if (amount.contains(before)) {
        amount -= before;
        amount += step.converted;
      }
    };
    auto& place = agents_[id_of<agent_id>(change.agent_id())];
    grow(place.used);
    for (const auto& key : place.tasks)
      grow(stories_.at(key).amount);
    for (auto& executor : place.executors)
      grow(executor.second);
  }
}

void log_checker::check_network(const cluster::NetworkChanged& change) {
  if (const auto& range = change.settings().range();
      change.disable()
      || (change.has_settings()
          && std::exchange(network_range_, range) != range))
    subnets_.clear();
  for (const auto& node : change.nodes()) {
    for (const auto& [agent, first] : subnets_)
      if ((agent.text() == node.agent_id()) != (first == node.subnet()))
        violated("the subnet of " + agent.text() + " changes, or is shared");
    subnets_[agent_id{node.agent_id()}] = node.subnet();
  }
  if (subnets_.size() != state().network().nodes().size())
    violated("a subnet is lost, or outlives its agent");
}

void log_checker::check_attachment(const applied_entry& applied) {
  auto& news = *applied.attached;
  auto* record = state().find_agent(news.agent);
  auto& place = agents_[news.agent];
  if (place.uid.empty()) {
    place.uid = record->uid;
    if (!uids_.emplace(place.uid, news.agent).second)
      violated("a second agent is admitted with the uid of "
               + uids_[place.uid].text());
  }
  if (news.incarnation < place.incarnation)
    violated("agent " + news.agent.text() + " goes back to incarnation "
             + std::to_string(news.incarnation));
  place.incarnation = news.incarnation;
  place.attached = true;

  if (!std::exchange(place.counted, true)) {
    place.used = {};
    for (auto& key : place.tasks)
      place.used += stories_.at(key).amount;
    for (auto& [key, amount] : place.executors)
      place.used += amount;
  }
  touched_.insert(news.agent);
}

void log_checker::change_agent(const agent_change& change) {
  auto& place = agents_[change.agent];
  place.attached = false;
  if (change.what == agent_change::kind::detached)
    return;
  place.counted = false;
  touched_.insert(change.agent);
}

void log_checker::check_launch(const cluster::TasksAccepted& entry,
                               const applied_entry& applied) {
  auto framework = id_of<framework_id>(entry.framework_id());
  auto& owner = frameworks_[framework];
  if (entry.incarnation() != owner.incarnation || owner.ended)
    violated("tasks are accepted from incarnation "
             + std::to_string(entry.incarnation()) + " of framework "
             + framework.text() + ", which is in incarnation "
             + std::to_string(owner.incarnation));
  auto& place = agents_[id_of<agent_id>(entry.agent_id())];
  if (!place.attached)
    violated("tasks are accepted on an agent that is not attached");
  for (auto& started : applied.started) {
    if (started.agent.text() != entry.agent_id().value())
      continue;
    auto [at, fresh] = stories_.try_emplace(started.key);
    if (!fresh)
      violated("task " + to_string(started.key) + " is launched again");
    auto& story = at->second;
    story.agent = started.agent;
    story.is_in_gang = applied.what == cluster::Entry::kGangAccepted;
    for (auto& task : entry.launches(static_cast<int>(started.place)).tasks())
      if (id_of<task_id>(task.task_id()) == started.key.task)
        if (auto amount = resources_from_wire(task.resources()))
          story.amount = without_shared(*amount);
    place.tasks.insert(started.key);
    place.used += story.amount;
    touched_.insert(started.agent);
  }
}

void log_checker::check_transition(const task_transition& change,
                                   bool with_framework) {
  auto found = stories_.find(change.key);
  if (found == stories_.end())
    return violated("task " + to_string(change.key)
                    + " changes without having been launched");
  auto& story = found->second;
  if (story.ended)
    violated("task " + to_string(change.key) + " ended as "
             + v1::TaskState_Name(story.state) + ", and now it is "
             + v1::TaskState_Name(change.to));
  story.state = change.to;
  if (is_terminal(change.to) != change.became_terminal)
    violated("task " + to_string(change.key) + " ends, or not");
  if (!change.became_terminal)
    return;
  // What an agent has confirmed is on its disk until the log has its end.
  if (change.status.reason() == v1::TaskStatus::REASON_RECONCILIATION
      && !agents_may_forget_)
    violated("agent " + change.agent.text() + " has forgotten task "
             + to_string(change.key));
  check_kill_reason(change);
  story.ended = true;
  story.ended_with_framework = with_framework;
  story.uuid = change.status.uuid();
  auto& place = agents_[change.agent];
  if (place.tasks.erase(change.key) > 0 && place.counted)
    place.used -= story.amount;
  touched_.insert(change.agent);
}

void log_checker::check_kill(const task_key& key,
                             const session::KillCause& cause) {
  if (cause.kind() == session::KillCause::UNKNOWN)
    return violated("task " + to_string(key) + " is killed without a cause");
  auto& first = stories_[key].kill_cause;
  if (first == session::KillCause::UNKNOWN)
    first = cause.kind();
  const auto& kept = state().find_task(key)->kill_cause;
  if (!kept || kept->kind() != first)
    violated("task " + to_string(key) + " has lost its first kill's cause");
}

void log_checker::check_kill_reason(const task_transition& change) {
  const auto& last = change.status;
  auto logged = stories_[change.key].kill_cause;
  auto told = session::KillCause::UNKNOWN;
  if (last.reason() == v1::TaskStatus::REASON_AGENT_DRAINING)
    told = last.message().starts_with("its agent") ? session::KillCause::DRAIN
                                                   : session::KillCause::VOLUME;
  else if (last.message().starts_with("killed by an operator"))
    told = session::KillCause::OPERATOR;
  else if (last.reason() == v1::TaskStatus::REASON_CONTAINER_PREEMPTED)
    told = session::KillCause::PREEMPTION;
  else if (last.reason() == v1::TaskStatus::REASON_GANG_BROKEN)
    told = session::KillCause::GANG;
  // A member may fail with its gang's cause before its own kill is applied.
  if (stories_[change.key].is_in_gang && told != session::KillCause::UNKNOWN)
    if (const auto* task = state().find_task(change.key);
        task != nullptr && task->framework->gangs.at(task->gang->id()).broken.value_or(session::KillCause{}).kind() == told)
      return;
  // An agent kills the rest of a group and unhealthy tasks by itself, and may
  // report that while the master's kill is in flight.
  auto must_tell = change.to == v1::TASK_KILLED && !last.uuid().empty()
                   && logged != session::KillCause::FRAMEWORK
                   && change.executor.empty() && !last.has_healthy();
  if (told != logged && (must_tell || told != session::KillCause::UNKNOWN))
    violated("task " + to_string(change.key) + " was killed for "
             + session::KillCause::Kind_Name(logged) + ", and its status says "
             + session::KillCause::Kind_Name(told));
}

void log_checker::check_acknowledgement(const task_acknowledged& done) {
  auto& story = stories_[done.key];
  if (!story.ended || story.acknowledged || story.uuid != done.uuid)
    violated("an acknowledgement of task " + to_string(done.key)
             + " fits no terminal state");
  story.acknowledged = true;
}

void log_checker::check_amounts(const agent_id& agent) {
  auto& place = agents_[agent];
  if (!place.counted)
    place.used = {};
  auto* record = state().find_agent(agent);
  if (record != nullptr && !record->total.contains(without_lent(place.used)))
    violated("agent " + agent.text() + " has " + to_string(record->total)
             + ", and its tasks use " + to_string(place.used));
  if (record != nullptr && record->used != place.used)
    violated("agent " + agent.text() + "'s tasks use " + to_string(place.used)
             + ", and the state says " + to_string(record->used));
}

} // namespace agora::simulation
