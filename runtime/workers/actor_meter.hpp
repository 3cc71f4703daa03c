// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/workers/activity.hpp"
#include "runtime/workers/job_queue.hpp"

#include <caf/fwd.hpp>
#include <caf/resumable.hpp>

#include <mutex>
#include <typeinfo>
#include <unordered_map>

namespace agora {

/// Runs the actors of one worker, and counts their turns for
/// read_actor_loads(). It lives on the worker's thread. Only a reader contends
/// for its mutex, so counting makes no system call.
class actor_meter {
public:
  using actor_queue = job_queue<caf::resumable*>;

  /// @param ready Where actors wait for the worker.
  explicit actor_meter(const actor_queue& ready);
  actor_meter(const actor_meter&) = delete;
  actor_meter& operator=(const actor_meter&) = delete;
  ~actor_meter();

  /// As job->resume(worker, throughput).
  caf::resumable::resume_result
  resume(caf::resumable* job, caf::execution_unit* worker, size_t throughput);

private:
  friend void read_actor_loads(work_loads& actors);
  friend std::string_view running_actor();

  struct actor_kind {
    std::string name;
    turn_counter turns = {};
  };

  const actor_queue& ready_;
  std::mutex mutex_;
  /// By type, which spares each turn a comparison of names.
  std::unordered_map<const std::type_info*, actor_kind> kinds_;
  /// Of the turn in progress; null between turns.
  actor_kind* running_ = nullptr;
  turn_counter::clock::time_point began_;
  size_t waiting_ = 0;
};

} // namespace agora
