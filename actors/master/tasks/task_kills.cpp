// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/tasks/task_kills.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/validation/demand_limits.hpp"
#include "storage/cluster/format/record_codec.hpp"
#include "storage/cluster/rules/cluster_rules.hpp"

#include <utility>

namespace agora {

namespace {

/// What agents give a task without a kill policy, unless configured otherwise.
constexpr int64_t usual_grace_ns = 5'000'000'000;

int64_t grace_ns_with(const task_record& task, const v1::KillPolicy& policy) {
  if (policy.has_grace_period())
    return policy.grace_period().nanoseconds();
  if (task.kill_policy && task.kill_policy->has_grace_period())
    return task.kill_policy->grace_period().nanoseconds();
  v1::TaskInfo info;
  info.ParseFromString(task.task_info);
  return info.kill_policy().has_grace_period()
           ? info.kill_policy().grace_period().nanoseconds()
           : usual_grace_ns;
}

session::KillCause cause_of(const task_record& task) {
  if (task.kill_cause)
    return *task.kill_cause;
  session::KillCause cause;
  // Its own kill may not be logged yet.
  if (task.gang)
    return task.framework->gangs.at(task.gang->id()).broken.value_or(cause);
  // Before cluster version 12 the log has no cause, and Mesos frameworks still
  // expect the reason of a drain.
  if (task.kill_requested && task.agent->has_drain())
    cause.set_kind(session::KillCause::DRAIN);
  return cause;
}

/// Whether the task has failed because its peers or its executor were ended.
bool is_effect_of(const session::KillCause& cause, const task_record& task,
                  const v1::TaskStatus& end) {
  return (cause.kind() == session::KillCause::PREEMPTION
          || cause.kind() == session::KillCause::GANG)
         && end.state() == v1::TASK_FAILED
         && end.reason()
              == (task.gang ? v1::TaskStatus::REASON_COMMAND_EXECUTOR_FAILED
                            : v1::TaskStatus::REASON_EXECUTOR_TERMINATED);
}

std::string killed_by_operator(const session::KillCause& cause) {
  return "killed by "
         + (cause.has_requester() ? cause.requester() : "an operator");
}

} // namespace

std::chrono::nanoseconds grace_of(const task_record& task) {
  return std::chrono::nanoseconds{grace_ns_with(task, {})};
}

bool drain_shortens_grace(const task_record& task,
                          const v1::KillPolicy& policy) {
  if (!task.agent->has_drain())
    return false;
  const auto& drain = task.agent->maintenance->drain();
  return drain.has_max_grace_period()
         && drain.max_grace_period().nanoseconds()
              < grace_ns_with(task, policy);
}

void propose_kill(master_context& context, const kill_order& order,
                  proposal_context why) {
  cluster::Entry entry;
  auto& kill = *entry.mutable_kill_requested();
  kill.mutable_framework_id()->set_value(order.task.framework.text());
  kill.mutable_task_id()->set_value(order.task.task.text());
  if (order.policy)
    *kill.mutable_kill_policy() = *order.policy;
  // There is no record yet while the launch is in flight.
  const auto* task = context.state.find_task(order.task);
  if (task != nullptr && !task->terminal()
      && drain_shortens_grace(*task, kill.kill_policy()))
    *kill.mutable_kill_policy()->mutable_grace_period()
      = task->agent->maintenance->drain().max_grace_period();
  if (task != nullptr && task->preemptible
      && grace_ns_with(*task, kill.kill_policy())
           > preemption_wait_limit.count())
    kill.mutable_kill_policy()->mutable_grace_period()->set_nanoseconds(
      preemption_wait_limit.count());
  if (!order.launch.empty())
    set_wire(kill.mutable_launch_id(), order.launch);
  if (!order.message.empty())
    kill.mutable_cause()->set_message(
      std::string{cut_text(order.message, kill_message_bytes)});
  if (order.drain.count() > 0)
    kill.mutable_cause()->set_drain_until_ns(to_nanoseconds(context.wall)
                                             + order.drain.count());
  kill.mutable_cause()->set_kind(order.cause);
  if (!order.requester.empty())
    kill.mutable_cause()->set_requester(
      std::string{cut_text(order.requester, kill_requester_bytes)});
  context.out.propose(std::move(entry), std::move(why));
}

session::MasterMessage kill_message(const task_key& task,
                                    const v1::KillPolicy* policy) {
  session::MasterMessage made;
  auto& kill = *made.mutable_kill_task();
  kill.mutable_framework_id()->set_value(task.framework.text());
  kill.mutable_task_id()->set_value(task.task.text());
  if (policy != nullptr)
    *kill.mutable_kill_policy() = *policy;
  return made;
}

void send_kill(master_outbox& out, session_number agent, const task_key& task,
               const v1::KillPolicy* policy) {
  out.to_agent(agent) = kill_message(task, policy);
}

void explain_kill(const task_record& task, v1::TaskStatus& update) {
  if (!is_terminal(update.state()))
    return;
  // A repeated update must say what was logged.
  if ((task.gang || task.preemptible) && task.terminal()
      && task.status_uuid() == update.uuid()) {
    update = task.latest_status();
    return;
  }
  auto cause = cause_of(task);
  if (is_effect_of(cause, task, update))
    update.set_state(v1::TASK_KILLED);
  if (update.state() != v1::TASK_KILLED)
    return;
  std::string text;
  switch (cause.kind()) {
    case session::KillCause::UNKNOWN:
    case session::KillCause::FRAMEWORK:
      return;
    case session::KillCause::OPERATOR:
      text = killed_by_operator(cause);
      break;
    case session::KillCause::ORPHAN:
      text = killed_by_operator(cause) + " as an orphan";
      break;
    case session::KillCause::PREEMPTION:
      update.set_reason(v1::TaskStatus::REASON_CONTAINER_PREEMPTED);
      text = cause.message();
      break;
    case session::KillCause::GANG:
      update.set_reason(v1::TaskStatus::REASON_GANG_BROKEN);
      text = cause.message();
      break;
    case session::KillCause::VOLUME:
      update.set_reason(v1::TaskStatus::REASON_AGENT_DRAINING);
      text = cause.message();
      break;
    case session::KillCause::DRAIN:
      update.set_reason(v1::TaskStatus::REASON_AGENT_DRAINING);
      text = "its agent is drained";
      break;
  }
  update.set_message(update.message().empty() ? text
                                              : text + ": " + update.message());
}

status kill_for_operator(const operator_call& call) {
  auto& asked = call.request.kill_task();
  task_key key{id_of<framework_id>(asked.framework_id()),
               id_of<task_id>(asked.task_id())};
  auto bad = can_kill(call.context.state, key);
  // A launch that is in flight is applied before this request.
  if (bad && !call.context.overlay.contains(key))
    return bad;
  propose_kill(call.context,
               {key, session::KillCause::OPERATOR, call.requester()},
               call.why());
  return {};
}

} // namespace agora
