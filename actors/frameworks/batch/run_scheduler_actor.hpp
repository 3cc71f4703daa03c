// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/batch/agent_filter.hpp"
#include "actors/frameworks/batch/demand_book.hpp"
#include "actors/frameworks/batch/run_command.hpp"
#include "actors/interfaces.hpp"
#include "actors/sandbox_reader/sandbox_reader_actor.hpp"

#include <caf/typed_event_based_actor.hpp>

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace agora {

/// RUN: the scheduler that runs one command once, alone or as a gang.
using run_actor = scheduler_actor::extend<
  // INTERNAL: tell a user who waits why nothing happens.
  caf::reacts_to<caf::tick_atom>,
  // INTERNAL: ordinary offers have not served it, so state a demand.
  caf::reacts_to<caf::timeout_atom>,
  // From the program: an interrupt. Kills the task.
  caf::reacts_to<caf::close_atom>>;

/// What the program learns when its scheduler has ended.
struct run_outcome {
  /// The newest status; has no state if the task was never launched. Of a gang: that of the task that failed first.
  v1::TaskStatus status;
  /// Some of what the task wrote could not be read, or not be written here.
  std::atomic<bool> output_is_cut = false;
};

/// Takes what the task writes. errc::session_lost: whoever read it has ended.
struct run_sinks {
  file_sink out;
  file_sink err;
};

/// The task of a run, or one of its gang.
struct run_member {
  v1::TaskID task;
  v1::AgentID agent;
  /// Streams that are being copied.
  size_t copying = 0;
  bool copy_begun = false;
  std::optional<v1::TaskState> end = {};
};

struct run_state {
  static inline const char* name = "run";

  run_options options;
  run_sinks sinks;
  framework_driver_actor driver;
  sandbox_reader_actor reader;
  std::shared_ptr<run_outcome> outcome;
  v1::FrameworkID framework;
  /// Of the last launch, by rank.
  std::vector<run_member> members;
  agent_filter agents;
  demand_book demands;
  bool is_stalled = false;
  /// The last task, if its image was for another architecture.
  std::optional<v1::TaskStatus> mismatch;
  unsigned attempts = 0;
  bool launched = false;
  bool interrupted = false;
};

/// Ends normally when the task has ended and its output was copied.
run_actor::behavior_type
run_scheduler(run_actor::stateful_pointer<run_state> self,
              framework_driver_actor driver, run_options options,
              run_sinks sinks,
              const std::function<sandbox_reader_actor(
                caf::actor_system&, const caf::strong_actor_ptr&)>& reader,
              std::shared_ptr<run_outcome> outcome);

} // namespace agora
