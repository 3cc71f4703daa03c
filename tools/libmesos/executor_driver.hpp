// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/interfaces.hpp"
#include "tools/libmesos/driver_life.hpp"

#include <atomic>
#include <functional>
#include <memory>

namespace agora::libmesos {

/// Mesos' executor driver, over Agora's. Thread-safe.
class executor_driver : public std::enable_shared_from_this<executor_driver> {
public:
  /// Gets one event at a time, on a thread of the driver's. UNKNOWN stands for
  /// a lost agent. False aborts the driver.
  using callback = std::function<bool(const v1::executor::Event&)>;

  explicit executor_driver(callback deliver) : deliver_(std::move(deliver)) {
    // nop
  }

  /// Reads the environment that the agent has set.
  v1::Status start();

  /// Both end the callbacks; updates that were sent still reach the agent.
  v1::Status stop();
  v1::Status abort();

  v1::Status join() {
    return life_.join();
  }

  /// Does nothing unless the driver is running.
  v1::Status send(v1::executor::Call call);

private:
  executor_actor spawn_executor(const executor_driver_actor& driver);
  void deliver(const v1::executor::Event& event);
  void tell(const v1::executor::Event& event);
  void on_over();
  void end_executor();

  callback deliver_;
  driver_life life_;
  std::atomic<bool> is_shut_down_ = false;
  std::mutex mutex_;
  executor_driver_actor driver_;
  executor_actor executor_;
};

} // namespace agora::libmesos
