// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/v1/frameworks.pb.h"

#include <caf/fwd.hpp>

#include <chrono>
#include <condition_variable>
#include <mutex>

namespace agora::libmesos {

/// The status of a driver, as Mesos defines it. Thread-safe.
///
///   not started --start--> running --abort--> aborted
///   running, aborted --stop--> stopped
class driver_life {
public:
  v1::Status status() const;

  bool is_running() const {
    return status() == v1::DRIVER_RUNNING;
  }

  /// Each returns the status before; nothing changes without an arrow.
  v1::Status start();
  v1::Status abort();
  v1::Status stop();

  /// The driver's actors have said their last words.
  void actors_ended();

  /// Waits until it is not running, and for a while for its actors.
  v1::Status join();

  /// Waits for the actors, so that the JVM does not exit before their last
  /// calls are sent. Returns at once in a callback, for which they wait.
  void await_actors();

  /// @returns false as soon as it is not running.
  bool pause(std::chrono::milliseconds span);

private:
  v1::Status move(v1::Status to, bool allowed_from_aborted);

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  v1::Status status_ = v1::DRIVER_NOT_STARTED;
  bool actors_ended_ = false;
};

/// Marks the calling thread as one that runs callbacks.
void mark_callback_thread();

/// One for the process. It never ends: the JVM exits without asking.
caf::actor_system& shared_system();

/// Whether the JVM is shutting down because of SIGTERM, SIGINT or SIGHUP.
bool is_ending_by_signal();

} // namespace agora::libmesos
