// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/v1/scheduler/scheduler.pb.h"

#include <chrono>
#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace agora {

/// The SHUTDOWN calls, and the KILL calls of unwatched tasks, that a leader may
/// not have logged yet. No event is sure to answer them, so they expire.
class recent_calls {
public:
  using time_point = std::chrono::steady_clock::time_point;
  using call_type = v1::scheduler::Call;

  /// A call is kept while its leader lives for at least this long.
  static constexpr std::chrono::seconds period{60};

  /// Calls beyond `limit` in one period are not kept.
  explicit recent_calls(size_t limit) : limit_(limit) {
  }

  /// Ignores other types of calls.
  void add(const call_type& call);

  bool contains(const call_type& call) const;

  /// The task has ended, or its id now names another.
  void forget(const v1::TaskID& task);

  /// The id now names another executor.
  void forget(const v1::AgentID& agent, const v1::ExecutorID& executor);

  /// Only a leader's signs of life make calls expire.
  void master_heard(time_point now);

  /// Removes all calls, for a new leader whose period begins `now`.
  std::vector<call_type> take(time_point now);

private:
  /// An agent and an executor; or no agent, and a task.
  using target = std::pair<std::string, std::string>;

  static bool is_kept(const call_type& call);
  static target target_of(const call_type& call);

  void erase(const target& which);

  size_t limit_;
  std::map<target, call_type> current_;
  std::map<target, call_type> previous_;
  time_point period_end_;
};

} // namespace agora
