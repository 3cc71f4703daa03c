// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/tasks/task_kills.hpp"

#include "storage/cluster/format/record_codec.hpp"

#include <utility>

namespace agora {

namespace {

/// What agents give a task without a kill policy, unless configured otherwise.
constexpr int64_t usual_grace_ns = 5'000'000'000;

int64_t grace_of(const task_record& task) {
  if (task.kill_policy && task.kill_policy->has_grace_period())
    return task.kill_policy->grace_period().nanoseconds();
  v1::TaskInfo info;
  info.ParseFromString(task.task_info);
  return info.kill_policy().has_grace_period()
           ? info.kill_policy().grace_period().nanoseconds()
           : usual_grace_ns;
}

session::KillCause::Kind cause_of(const task_record& task) {
  if (task.kill_cause)
    return task.kill_cause->kind();
  // Before cluster version 12 the log has no cause, and Mesos frameworks still
  // expect the reason of a drain.
  return task.kill_requested && task.agent->has_drain()
           ? session::KillCause::DRAIN
           : session::KillCause::UNKNOWN;
}

std::string killed_by_operator(const session::KillCause& cause) {
  return "killed by "
         + (cause.has_requester() ? cause.requester() : "an operator");
}

} // namespace

bool drain_shortens_grace(const task_record& task,
                          const v1::KillPolicy& policy) {
  if (!task.agent->has_drain())
    return false;
  const auto& drain = task.agent->maintenance->drain();
  auto grace = policy.has_grace_period() ? policy.grace_period().nanoseconds()
                                         : grace_of(task);
  return drain.has_max_grace_period()
         && drain.max_grace_period().nanoseconds() < grace;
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
  if (context.state.version() >= kill_cause_since_version) {
    kill.mutable_cause()->set_kind(order.cause);
    if (!order.requester.empty())
      kill.mutable_cause()->set_requester(
        std::string{cut_text(order.requester, kill_requester_bytes)});
  }
  context.out.propose(std::move(entry), std::move(why));
}

void send_kill(master_outbox& out, session_number agent, const task_key& task,
               const v1::KillPolicy* policy) {
  auto& kill = *out.to_agent(agent).mutable_kill_task();
  kill.mutable_framework_id()->set_value(task.framework.text());
  kill.mutable_task_id()->set_value(task.task.text());
  if (policy != nullptr)
    *kill.mutable_kill_policy() = *policy;
}

void explain_kill(const task_record& task, v1::TaskStatus& update) {
  if (update.state() != v1::TASK_KILLED)
    return;
  std::string text;
  switch (cause_of(task)) {
    case session::KillCause::UNKNOWN:
    case session::KillCause::FRAMEWORK:
      return;
    case session::KillCause::OPERATOR:
      text = killed_by_operator(*task.kill_cause);
      break;
    case session::KillCause::ORPHAN:
      text = killed_by_operator(*task.kill_cause) + " as an orphan";
      break;
    case session::KillCause::PREEMPTION:
      update.set_reason(v1::TaskStatus::REASON_CONTAINER_PREEMPTED);
      text = task.kill_cause->message();
      break;
    case session::KillCause::GANG:
      update.set_reason(v1::TaskStatus::REASON_GANG_BROKEN);
      text = task.kill_cause->message();
      break;
    case session::KillCause::DRAIN:
      update.set_reason(v1::TaskStatus::REASON_AGENT_DRAINING);
      text = "its agent is drained";
      break;
  }
  update.set_message(update.message().empty() ? text
                                              : text + ": " + update.message());
}

} // namespace agora
