// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>

namespace agora {

struct lane_limits {
  /// Jobs that run at once, for each job_tags::resource.
  size_t threads = 1;
  /// Jobs that wait for a thread. The lane refuses more. At least 1.
  size_t waiting = 16;
  /// Added to that of the process.
  int niceness = 0;
  /// How long the lane's destructor waits for running jobs. It leaves those
  /// behind that take longer, so a job must own all that it uses. Without a
  /// limit, jobs may refer to the lane's owner.
  std::optional<std::chrono::milliseconds> grace = std::chrono::seconds{2};
  /// Its jobs wait for a change, so `agora runtime` counts no time for them.
  bool is_watch = false;
};

/// What a job shares with the other jobs of its lane. All are optional.
struct job_tags {
  /// What it may hang on, such as a disk. Each resource has its own threads.
  std::string resource = {};
  /// Jobs with the same key run one at a time and in order.
  std::string key = {};
  /// Gets a fair_share of the queue and of the threads.
  std::string owner = {};
};

/// Stands in for the threads of lanes in tests. An actor system has one if its
/// configuration also derives from this class.
struct job_simulator {
  /// Gets each job whose turn has come, and calls `run` later, at most once.
  std::function<void(const std::string& lane, std::function<void()> run)>
    start_job;
};

/// A named, bounded queue of blocking jobs, which start in order. No lane waits
/// for the threads of another, so a hanging disk delays no certificate. Threads
/// start with the first jobs. Any thread may call it; actors use run_job().
class job_lane {
public:
  /// @param name For `agora runtime`, which sums the lanes of one name.
  explicit job_lane(std::string name, lane_limits limits = {});
  job_lane(const job_lane&) = delete;
  job_lane& operator=(const job_lane&) = delete;

  /// Cancels, and waits for the running jobs as lane_limits::grace says.
  ~job_lane();

  /// @param simulator Runs the job instead of a thread, unless it is null.
  /// @returns false if the lane is full.
  bool post(std::function<void()> job, job_tags tags = {},
            const job_simulator* simulator = nullptr);

  /// Drops the jobs that have not begun, and asks the others to stop. It does
  /// not wait, and later jobs run as usual.
  void cancel();

  /// Tells a job that is posted now when it is cancelled.
  std::stop_token stop_token() const;

  /// Whether a job with this key runs.
  bool is_busy(const std::string& key) const;

  const std::string& name() const;

  struct queue;

private:
  std::shared_ptr<queue> queue_;
};

} // namespace agora
