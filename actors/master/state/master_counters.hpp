// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/cluster/applied_entry.hpp"

#include "agora/session/agent.pb.h"
#include "agora/v1/scheduler/scheduler.pb.h"

#include <cstdint>
#include <map>
#include <string>
#include <tuple>

namespace agora {

/// Counts what one leader has received and applied, for its metrics. No
/// decision reads it, and it is not replicated.
class master_counters {
public:
  void count(const v1::scheduler::Call& call);
  void count(const session::AgentMessage& message);
  /// Status updates that were taken together with a counted one.
  void count_updates(uint64_t more) {
    updates_ += more;
  }
  void count(const applied_entry& applied);

  /// Counts the reason of a terminal status.
  void count_end(const v1::TaskStatus& end);

  /// By the names of /metrics/snapshot, without "master/".
  std::map<std::string, uint64_t> values() const;

  /// Describes the bodies that wait while the log is behind.
  struct overload {
    uint64_t waiting_bytes = 0;
    uint64_t delayed_bodies = 0;
    uint64_t closed_sessions = 0;
  };

  overload overload_figures;

private:
  /// Of frameworks or agents.
  struct arrivals {
    uint64_t first = 0;
    uint64_t again = 0;
  };

  std::map<v1::scheduler::Call::Type, uint64_t> calls_;
  std::map<
    std::tuple<v1::TaskState, v1::TaskStatus::Source, v1::TaskStatus::Reason>,
    uint64_t>
    ends_;
  arrivals subscriptions_;
  arrivals attach_requests_;
  arrivals attachments_;
  uint64_t updates_ = 0;
  uint64_t executor_messages_ = 0;
  uint64_t executor_exits_ = 0;
  uint64_t lost_agents_ = 0;
};

} // namespace agora
