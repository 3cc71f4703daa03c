// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler/recent_calls.hpp"

namespace agora {

void recent_calls::add(const call_type& call) {
  if (!is_kept(call) || current_.size() >= limit_)
    return;
  auto which = target_of(call);
  previous_.erase(which);
  current_.insert_or_assign(std::move(which), call);
}

bool recent_calls::contains(const call_type& call) const {
  if (!is_kept(call))
    return false;
  auto which = target_of(call);
  return current_.contains(which) || previous_.contains(which);
}

void recent_calls::forget(const v1::TaskID& task) {
  if (!current_.empty() || !previous_.empty())
    erase({"", task.value()});
}

void recent_calls::forget(const v1::AgentID& agent,
                          const v1::ExecutorID& executor) {
  if (!agent.value().empty() && (!current_.empty() || !previous_.empty()))
    erase({agent.value(), executor.value()});
}

void recent_calls::master_heard(time_point now) {
  if (now < period_end_)
    return;
  previous_ = std::exchange(current_, {});
  period_end_ = now + period;
}

std::vector<recent_calls::call_type> recent_calls::take(time_point now) {
  std::vector<call_type> calls;
  for (auto* kept : {&previous_, &current_})
    for (auto& [which, call] : std::exchange(*kept, {}))
      calls.push_back(std::move(call));
  period_end_ = now + period;
  return calls;
}

bool recent_calls::is_kept(const call_type& call) {
  return call.type() == call_type::KILL
         || (call.type() == call_type::SHUTDOWN
             && !call.shutdown().agent_id().value().empty());
}

recent_calls::target recent_calls::target_of(const call_type& call) {
  if (call.type() == call_type::KILL)
    return {"", call.kill().task_id().value()};
  return {call.shutdown().agent_id().value(),
          call.shutdown().executor_id().value()};
}

void recent_calls::erase(const target& which) {
  current_.erase(which);
  previous_.erase(which);
}

} // namespace agora
