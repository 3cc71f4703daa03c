// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/demands/preemption_handler.hpp"

#include "actors/master/announcements/preemptible_tasks.hpp"
#include "actors/master/tasks/executor_shutdown.hpp"
#include "actors/master/tasks/task_kills.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/resources/role_name.hpp"
#include "runtime/validation/demand_limits.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "storage/cluster/access/task_policies.hpp"
#include "storage/cluster/format/record_codec.hpp"

#include <algorithm>

namespace agora {

namespace {

/// Beyond the grace period, for an executor to report the end of a task.
constexpr std::chrono::seconds executor_report_time{5};

/// Whether all who can read the task may also see the work of `role`.
bool may_learn_of(const master_context& context, const task_record& task,
                  const std::string& role) {
  auto scope = scope_of(task.framework->info);
  // With security, any role may have a token of its own.
  return is_within_role(role, context.settings.authority
                                ? std::string_view{scope}
                                : tenant_of(context.state, scope));
}

/// Agents that have yet to find a new leader may bring free room, or the
/// victims that the last one has named.
bool expects_agents(const master_context& context) {
  constexpr std::chrono::seconds longest{10};
  return context.now < context.started + longest
         && context.agents.awaited.next();
}

} // namespace

void preemption_handler::preempt(const planned_preemption& plan) {
  const auto* task = context_.state.find_task({plan.framework, plan.task});
  if (task == nullptr || !task->preemptible || task->terminal()
      || task->kill_requested || task->agent->id != plan.agent)
    return;
  const auto& [owner, name] = plan.for_demand;
  const auto* wanted = context_.demands.find(owner, name);
  if (expects_agents(context_)
      || (!name.empty()
          && (wanted == nullptr || !context_.frameworks.connected(owner))))
    return announce_preemptible(context_, *task);
  auto claimant
    = wanted != nullptr
        ? std::string{cut_text(wanted->demand.label(), object_id_bytes)}
        : "role " + plan.for_role;
  session::KillCause cause;
  cause.set_kind(session::KillCause::PREEMPTION);
  cause.set_requester(claimant);
  cause.set_message(preemption_message(
    may_learn_of(context_, *task, plan.for_role) ? claimant
                                                 : "work of another role",
    plan.reason));
  propose(*task, cause);
}

void preemption_handler::propose(const task_record& task,
                                 const session::KillCause& cause) {
  kill_order order{task.key(), cause.kind(), cause.requester()};
  order.message = cause.message();
  order.launch = task.launch;
  if (cause.kind() == session::KillCause::PREEMPTION && !task.kill_requested)
    order.drain = drain_time_of(task);
  propose_kill(context_, order);
}

void preemption_handler::applied(const applied_entry& what) {
  announce_preemptibles(context_, what);
  if (what.started_epoch)
    resume();
  for (const auto& change : what.transitions)
    if (change.is_preemptible && change.became_terminal) {
      deadlines_.erase(change.key);
      draining_.erase(change.key);
    }
  for (const auto& [framework, gang] : what.broken_gangs)
    end_gang(framework, gang);
  if (what.what == cluster::Entry::kTaskAdopted && !what.rejected)
    if (const auto* task = context_.state.find_task(what.started.front().key);
        task->gang)
      end_gang(task->framework->id, task->gang->id());
  if (what.kill) {
    const auto& task = *context_.state.find_task(what.kill->key);
    watch(task);
    if (what.kill->is_first)
      remember(task);
  }
  if (what.subscribed && what.what == cluster::Entry::kFrameworkSubscribed)
    for (const auto& key : draining_)
      if (key.framework == what.subscribed->framework)
        notify(*context_.state.find_task(key));
}

void preemption_handler::resume() {
  context_.state.for_each_agent([this](const agent_record& agent) {
    if (agent.preemptible_tasks > 0)
      for (const auto* task : agent.tasks)
        watch(*task);
    return true;
  });
  context_.state.for_each_framework([this](const framework_record& framework) {
    for (const auto& [id, gang] : framework.gangs)
      end_gang(framework.id, id);
    return true;
  });
}

void preemption_handler::end_gang(const framework_id& framework,
                                  const std::string& id) {
  const auto* owner = context_.state.find_framework(framework);
  if (owner == nullptr || owner->is_ending() || !owner->gangs.contains(id))
    return;
  const auto& gang = owner->gangs.at(id);
  if (!gang.broken)
    return;
  for (const auto& member : gang.tasks)
    if (const auto& task = owner->tasks.at(member);
        !task.terminal() && !task.kill_requested)
      propose(task, *gang.broken);
}

std::chrono::nanoseconds
preemption_handler::drain_left(const task_record& task) const {
  // The clock may have been stepped, or be another leader's.
  return std::clamp<std::chrono::nanoseconds>(
    std::chrono::nanoseconds{task.kill_cause->drain_until_ns()
                             - to_nanoseconds(context_.wall)},
    {}, drain_time_of(task));
}

void preemption_handler::watch(const task_record& task) {
  if (!task.preemptible || !task.kill_cause || task.terminal())
    return;
  auto key = task.key();
  if (task.is_draining()) {
    draining_.insert(key);
    deadlines_.set(key, context_.now + drain_left(task));
    return notify(task);
  }
  if (draining_.erase(key) > 0)
    deadlines_.erase(key);
  // The shutdown ends the executor's other tasks too, so it is the last resort.
  auto grace = grace_of(task);
  auto wait = task.kill_cause->kind() == session::KillCause::PREEMPTION
                ? grace
                : preemption_wait_limit;
  // A kill that was proposed before the launch was applied is not capped yet.
  if (grace > preemption_wait_limit)
    propose(task, {});
  else if (!task.executor.empty() && !deadlines_.contains(key))
    deadlines_.set(key, context_.now + wait + executor_report_time);
}

void preemption_handler::end_overdue() {
  for (const auto& key : deadlines_.take_due(context_.now)) {
    const auto& task = *context_.state.find_task(key);
    if (task.is_draining()) {
      propose(task, *task.kill_cause);
      continue;
    }
    if (auto session = context_.agents.session_of(task.agent->id)) {
      const shutdown_order order{task.agent->id,
                                 {key.framework, task.executor_name()}};
      context_.out.to_agent(*session) = order.message();
    }
    watch(task);
  }
}

void preemption_handler::notify(const task_record& task) {
  auto session = context_.frameworks.session_of(task.framework->id);
  if (!session)
    return;
  auto& notice
    = *context_.out.to_scheduler(*session, v1::scheduler::Event::PREEMPTION)
         .mutable_preemption();
  notice.mutable_task_id()->set_value(*task.id);
  notice.mutable_agent_id()->set_value(task.agent->id.text());
  notice.mutable_time_left()->set_nanoseconds(drain_left(task).count());
  notice.set_message(task.kill_cause->message());
  context_.sending[*session].add(notice.ByteSizeLong());
}

void preemption_handler::remember(const task_record& task) {
  constexpr size_t remembered_limit = 200;
  if (!task.kill_cause
      || task.kill_cause->kind() != session::KillCause::PREEMPTION)
    return;
  auto& all = context_.demands.preemptions;
  if (all.size() == remembered_limit)
    all.pop_front();
  all.push_back({summarize_victim(task, task.kill_cause->message()),
                 scope_of(task.framework->info), task.kill_cause->requester()});
  all.back().summary.set_preempted_ns(to_nanoseconds(context_.wall));
}

} // namespace agora
