// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler/scheduler_calls.hpp"
#include "tests/simulation/jobs/model_cluster.hpp"

namespace agora::jobs::simulated {

using v1::TaskStatus;

namespace {

constexpr int64_t detach_after = 6 * second;
constexpr int64_t unreachable_after = 75 * second;
constexpr auto no_reason = TaskStatus::REASON_COMMAND_EXECUTOR_FAILED;

} // namespace

std::string model_cluster::add_agent() {
  auto id = "agent-" + std::to_string(agents_.size());
  agents_[id] = {};
  return id;
}

std::vector<model_cluster::task*>
model_cluster::unended_tasks_on(const std::string& agent_id) {
  std::vector<task*> found;
  for (auto& [id, one] : tasks_)
    if (one.agent_id == agent_id && !calls::is_terminal(one.known.state()))
      found.push_back(&one);
  return found;
}

void model_cluster::later(int64_t delay, const task& one,
                          std::function<void(task&)> action) {
  time_.after(delay, [this, id = one.id, action = std::move(action)] {
    if (auto found = tasks_.find(id); found != tasks_.end())
      action(found->second);
  });
}

/// Delivers the launch and then the kill, as a real master does however late,
/// and forwards the oldest unacknowledged update.
void model_cluster::exchange_messages(task& one) {
  if (calls::is_terminal(one.known.state()))
    return tell(one.known);
  if (agents_[one.agent_id].state != contact::attached)
    return;
  if (one.at == task::phase::sent)
    return start_process(one);
  if (std::exchange(one.is_kill_requested, false))
    later(time_.random_duration(30 * second), one, [this](task& killed) {
      end_process(killed, v1::TASK_KILLED, killed.kill_reason);
    });
  if (one.updates.empty())
    return;
  one.known = one.updates.front();
  break_gang(one);
  tell(one.known);
  if (calls::is_terminal(one.known.state()))
    plan_offers(1);
}

void model_cluster::start_process(task& one) {
  one.at = task::phase::running;
  checker_.started(one.id);
  on_start(std::ranges::find(machines_, one.agent_id) - machines_.begin());
  // A few outlast the period of their schedule.
  auto longest = time_.random.chance(0.1) ? 2 * day : 10 * minute;
  later(time_.random_duration(longest), one, [this](task& done) {
    end_process(done,
                done.is_broken || time_.random.chance(0.1) ? v1::TASK_FAILED
                                                           : v1::TASK_FINISHED,
                no_reason);
  });
  if (one.timeout > 0)
    later(one.timeout, one, [this](task& overdue) {
      end_process(overdue, v1::TASK_FAILED,
                  TaskStatus::REASON_MAX_COMPLETION_TIME_REACHED);
    });
  report(one, status_of(one, v1::TASK_RUNNING, no_reason));
}

void model_cluster::end_process(task& one, v1::TaskState state,
                                TaskStatus::Reason reason) {
  if (one.at != task::phase::running)
    return;
  one.at = task::phase::ended;
  auto is_own_failure
    = state == v1::TASK_FAILED && reason != TaskStatus::REASON_AGENT_RESTARTED;
  checker_.ended(one.id, state == v1::TASK_FINISHED ? process_state::succeeded
                         : is_own_failure           ? process_state::failed
                                          : process_state::interrupted);
  report(one, status_of(one, state, reason));
}

void model_cluster::report(task& one, TaskStatus update) {
  update.set_source(TaskStatus::SOURCE_EXECUTOR);
  update.set_uuid(time_.random.bytes(16));
  if ((update.state() == v1::TASK_FINISHED || update.state() == v1::TASK_FAILED)
      && !one.outputs.empty())
    update.set_data(one.outputs);
  one.updates.push_back(std::move(update));
  exchange_messages(one);
}

void model_cluster::kill_for(task& one, TaskStatus::Reason reason) {
  if (one.kill_reason != no_reason)
    return;
  one.kill_reason = reason;
  one.is_kill_requested = true;
  later(1, one, std::bind_front(&model_cluster::exchange_messages, this));
}

void model_cluster::break_gang(const task& one) {
  if (one.gang.empty() || one.known.state() == v1::TASK_RUNNING
      || one.known.state() == v1::TASK_FINISHED)
    return;
  for (auto& [id, peer] : tasks_)
    if (peer.gang == one.gang)
      kill_for(peer, TaskStatus::REASON_GANG_BROKEN);
}

void model_cluster::preempt_tasks(size_t agent_number) {
  for (auto* one : unended_tasks_on(machines_[agent_number]))
    if (one->is_preemptible) {
      time_.note("preemptions", one->id);
      kill_for(*one, TaskStatus::REASON_CONTAINER_PREEMPTED);
    }
}

void model_cluster::drain_agent(size_t number) {
  if (agents_[machines_[number]].state != contact::attached)
    return;
  time_.note("drains", machines_[number]);
  for (auto* one : unended_tasks_on(machines_[number]))
    end_process(*one, v1::TASK_KILLED, TaskStatus::REASON_AGENT_DRAINING);
}

void model_cluster::cut_agent(size_t number, int64_t duration, outcome then) {
  auto id = machines_[number];
  if (agents_[id].state != contact::attached)
    return;
  time_.note("agent-outages", id);
  agents_[id].state = contact::silent;
  time_.after(std::min(duration, detach_after), [this, id] {
    detach(id);
  });
  if (duration > unreachable_after)
    time_.after(unreachable_after, [this, id] {
      agents_[id].state = contact::unreachable;
      for (auto* one : unended_tasks_on(id))
        declare(*one, v1::TASK_UNREACHABLE, TaskStatus::REASON_AGENT_REMOVED);
      answer_questions();
    });
  time_.after(duration, [this, number, then] {
    end_outage(number, then);
  });
}

void model_cluster::detach(const std::string& agent_id) {
  auto& one = agents_[agent_id];
  one.state = contact::detached;
  if (one.offer.empty())
    return;
  v1::scheduler::Event event;
  event.set_type(v1::scheduler::Event::RESCIND);
  event.mutable_rescind()->mutable_offer_id()->set_value(
    std::exchange(one.offer, {}));
  scheduler_(event);
}

/// The master's own verdicts are sent once, and need no acknowledgement.
void model_cluster::declare(task& one, v1::TaskState state,
                            TaskStatus::Reason reason) {
  checker_.lost(one.id);
  one.known = status_of(one, state, reason);
  break_gang(one);
  tell(one.known);
  if (calls::is_terminal(state))
    retire(one);
}

void model_cluster::end_outage(size_t number, outcome then) {
  auto id = machines_[number];
  if (then != outcome::returns)
    for (auto* one : unended_tasks_on(id))
      end_process(*one, v1::TASK_FAILED, TaskStatus::REASON_AGENT_RESTARTED);
  agents_[id].state = then == outcome::gone ? contact::gone : contact::attached;
  for (auto* one : unended_tasks_on(id)) {
    if (then == outcome::gone) {
      declare(*one, v1::TASK_GONE_BY_OPERATOR,
              TaskStatus::REASON_AGENT_REMOVED_BY_OPERATOR);
    } else if (then == outcome::forgot_tasks && one->at != task::phase::sent) {
      declare(*one, v1::TASK_DROPPED, TaskStatus::REASON_RECONCILIATION);
    } else {
      if (one->known.state() == v1::TASK_UNREACHABLE
          && one->at == task::phase::running)
        declare(*one, v1::TASK_RUNNING, TaskStatus::REASON_AGENT_REREGISTERED);
      exchange_messages(*one);
    }
  }
  if (then == outcome::gone)
    machines_[number] = add_agent();
  answer_questions();
  plan_offers(1);
}

} // namespace agora::jobs::simulated
