// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/host_actor.hpp"
#include "actors/scheduler/framework_program.hpp"

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <thread>

namespace agora {
class node_control;
} // namespace agora

namespace agora::kit {

/// Keeps one driver with its scheduler running. One that has lost its role
/// knows an outdated state, so a new one takes its place and stands by.
class scheduler_keeper {
public:
  /// @param control Stops the process if no new scheduler can follow.
  scheduler_keeper(caf::actor_system& system, node_control& control,
                   framework_options framework, host_options options);
  ~scheduler_keeper();

  /// Thread-safe. Without a scheduler, the dropped reply answers 503.
  void deliver(http_request request, http_reply_ptr reply);

  /// Returns once the driver has ended.
  void stop();

private:
  void run();
  /// Whether a new scheduler would fail in the same way.
  bool is_fatal(const status& reason) const;
  status run_one();
  scheduler_actor start_scheduler(caf::actor_system& system,
                                  const framework_driver_actor& driver);

  caf::actor_system& system_;
  node_control& control_;
  framework_options framework_;
  host_options options_;
  std::mutex mutex_;
  std::condition_variable changed_;
  host_actor scheduler_;
  /// The master has accepted this process before, so its settings are right.
  std::atomic<bool> had_role_{false};
  bool stopping_ = false;
  std::thread thread_;
};

} // namespace agora::kit
