// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/scheduler/framework_program.hpp"
#include "tools/libmesos/driver_life.hpp"

#include <memory>
#include <set>

namespace agora::libmesos {

/// Mesos' scheduler driver, over Agora's. Thread-safe.
class scheduler_driver : public std::enable_shared_from_this<scheduler_driver> {
public:
  /// Gets one event at a time, on a thread of the driver's. UNKNOWN stands for
  /// a lost master. False aborts the driver.
  using callback = std::function<bool(const v1::scheduler::Event&)>;

  struct settings {
    /// Its secret is a token.
    v1::Credential credential;
    v1::FrameworkInfo info;
    /// See parse_masters.
    std::string masters;
    bool implicit_acknowledgements = true;
    std::vector<std::string> suppressed_roles;
  };

  scheduler_driver(settings with, callback deliver);

  v1::Status start();

  /// @param failover Leaves the framework and its tasks to another scheduler.
  v1::Status stop(bool failover);

  /// Disconnects, and ends the callbacks.
  v1::Status abort();

  v1::Status current_status() const {
    return life_.status();
  }

  v1::Status join() {
    return life_.join();
  }

  /// Does nothing unless the driver is running.
  v1::Status send(v1::scheduler::Call call);

private:
  /// Calls before the masters are found.
  static constexpr size_t early_calls_limit = 1000;

  void connect();
  status find_cluster();

  /// Called before the driver connects, so that its SUBSCRIBE has the
  /// suppressed roles.
  void adopt(const framework_driver_actor& driver);

  scheduler_actor spawn_scheduler();

  /// @returns false if the event must not be acknowledged.
  bool deliver(const v1::scheduler::Event& event);

  /// Whether the event is about a task of an earlier scheduler process. Also
  /// forgets tasks that have ended.
  bool is_inherited_update(const v1::scheduler::Event& event);

  void report_error(const status& reason);

  framework_options options_;
  std::string masters_;
  v1::Credential credential_;
  callback deliver_;
  driver_life life_;
  /// Held during a callback.
  std::mutex callback_mutex_;
  std::mutex mutex_;
  framework_driver_actor driver_;
  std::vector<v1::scheduler::Call> early_calls_;
  /// The live tasks that this process launched, if it is managed, as ids of
  /// task and agent. Every Spark driver numbers its tasks from 0.
  std::set<std::pair<std::string, std::string>> launched_;
};

/// Fills in what Mesos' driver does: the user, the host name, and no failover.
void complete_info(v1::FrameworkInfo& info);

} // namespace agora::libmesos
