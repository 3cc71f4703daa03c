// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/commit_queue.hpp"
#include "actors/scheduler/scheduler_calls.hpp"

#include <utility>

namespace agora::kit {

/// Asks the master for the states of tasks, in calls of a limited size. They go
/// through the commits, or a question could overtake its task's launch.
class reconcile_batch {
public:
  explicit reconcile_batch(commit_queue& commits) : commits_(commits) {
    // nop
  }

  void ask(const std::string& task, const std::string& agent) {
    constexpr int tasks_per_call = 1000;
    if (call_.reconcile().tasks_size() >= tasks_per_call)
      flush();
    auto& question = *call_.mutable_reconcile()->add_tasks();
    question.mutable_task_id()->set_value(task);
    question.mutable_agent_id()->set_value(agent);
  }

  /// Queues the last call.
  /// @returns whether there was anything to ask.
  bool flush() {
    if (call_.reconcile().tasks().empty())
      return false;
    commits_.call(std::exchange(call_, calls::reconcile()));
    return true;
  }

private:
  commit_queue& commits_;
  v1::scheduler::Call call_ = calls::reconcile();
};

} // namespace agora::kit
