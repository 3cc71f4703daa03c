// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/durable/interfaces.hpp"
#include "actors/durable/schema.hpp"
#include "actors/durable/worker/turn_runner.hpp"
#include "runtime/base/record_io.hpp"
#include "runtime/process/unique_fd.hpp"

namespace agora::shards {

/// The main() of a worker, which is this program with the argument `worker`.
/// @param memory_bytes What its handlers may allocate; 0 for no limit. Without
///        one, a leak would end the keeper of each member in turn.
int run_worker(const actor_types& types, size_t memory_bytes);

/// A keeper's child that runs the handlers. All calls block.
class worker_process {
public:
  worker_process() = default;
  worker_process(const worker_process&) = delete;
  worker_process& operator=(const worker_process&) = delete;
  ~worker_process();

  /// The child ends with the thread that calls this.
  /// @returns errc::launch_failed, or as program_schema::read.
  result<schema_ptr> start();

  /// Passes on the outcomes as they come. It replaces a child that has died, or
  /// that is silent for turn_timeout.
  void run(const Batch& batch, const std::function<void(Outcomes)>& deliver);

private:
  /// Waits for more of the child's records.
  bool receive(std::chrono::milliseconds timeout);

  /// Kills the child.
  /// @returns how it had ended, for people.
  std::string stop();

  pid_t child_ = 0;
  unique_fd socket_;
  record_reader records_;
  bool has_timed_out_ = false;
};

/// It has a thread of its own.
worker_actor spawn_worker(caf::actor_system& system,
                          std::shared_ptr<worker_process> process);

} // namespace agora::shards
