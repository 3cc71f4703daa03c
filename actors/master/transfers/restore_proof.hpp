// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/cluster/cluster_state.hpp"

#include <chrono>

namespace agora {

/// Judges restored data by the tasks that get it. It lives in the leader's
/// memory: a new leader only watches a little longer.
class restore_proof {
public:
  /// Notes the end of a task on the target.
  void take_end(const transfer_record& transfer, const task_record& task);

  /// @param loader The task that feeds a dump; may be null.
  /// @param age The time since the data was put in place.
  /// @returns nothing while it is open; else no error if the data works.
  std::optional<status> judge(const agent_record& target,
                              const transfer_record& transfer,
                              const task_record* loader,
                              std::chrono::nanoseconds age);

private:
  int failures_ = 0;
  std::string last_failure_;
  /// The age since which all users have worked.
  std::optional<std::chrono::nanoseconds> works_since_;
};

} // namespace agora
