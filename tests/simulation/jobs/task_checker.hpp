// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/simulation/jobs/job_catalog.hpp"

#include "agora/job/state.pb.h"
#include "agora/v1/scheduler/scheduler.pb.h"

namespace agora::jobs::simulated {

enum class process_state : uint8_t {
  unstarted,
  running,
  succeeded,
  failed,
  /// By a kill, a drain or a reboot.
  interrupted,
};

/// Checks what really runs on the agents, whatever the scheduler believes.
class task_checker {
public:
  /// A job and a workflow: one run, whatever its id.
  using step = std::pair<std::string, std::string>;

  task_checker(timeline& time, const job_catalog& catalog)
    : time_(time), catalog_(catalog) {
    // nop
  }

  /// @param run The durable record at the time of the launch.
  void launched(const std::string& task, const Run& run, uint32_t index);
  /// After launched() for each of its tasks.
  void launched_gang(const v1::Offer::Operation::Launch& launch);
  void started(const std::string& task);
  void ended(const std::string& task, process_state how);
  /// The master has called it unreachable or gone, so it may be replaced.
  void lost(const std::string& task);

  /// The master has said more of the task than that it does not know it.
  void reported(const std::string& task);

  /// A launch of which the master knows nothing must not count against its run.
  void check_attempt(const Attempt& attempt);

  /// The record of an ended run must say what its processes did.
  void check_result(const Run& run);

  /// Whether a process has succeeded for each of its indexes.
  bool has_succeeded(const step& which);

  /// The job's tasks may go on beside those of a new job with its id.
  void removed(const std::string& job);

  /// The step is decided anew, so its processes no longer count.
  void forget(const step& which);

  /// For how long no process has run.
  int64_t idle_time() const {
    return running_.empty() ? time_.now() - last_end_ : 0;
  }

private:
  struct process {
    step of;
    uint32_t index = 0;
    /// Tells the rounds of `job retry` apart.
    int64_t retried_at = 0;
    process_state state = process_state::unstarted;
    bool is_lost = false;
    int64_t started_at = 0;
    /// Counts the launches of gangs, from 1.
    uint32_t gang = 0;
  };

  void check_repetition(const std::string& task, const process& next);
  void check_concurrency(const std::string& task, const process& next);
  void check_gang(const std::string& task, const process& next);
  /// The launches of a gang in which a task has failed.
  std::set<uint32_t> failed_gangs(const step& which, int64_t retried_at);

  timeline& time_;
  const job_catalog& catalog_;
  std::map<std::string, process> processes_;
  std::map<step, std::vector<const process*>> started_;
  std::vector<const process*> running_;
  std::set<std::string> reported_;
  /// The sum of failures and losses that each task was first stored with.
  std::map<std::string, uint32_t> first_counts_;
  int64_t last_end_ = 0;
  uint32_t gangs_ = 0;
};

} // namespace agora::jobs::simulated
