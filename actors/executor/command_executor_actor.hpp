// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/executor/command_task_machine.hpp"
#include "actors/interfaces.hpp"
#include "runtime/base/wakeup_timer.hpp"

#include <caf/typed_event_based_actor.hpp>

#include <chrono>

namespace agora {

struct command_executor_state {
  static inline const char* name = "command-executor";

  command_task_machine tasks;
  executor_key key;
  /// Held weakly: it holds its executors.
  caf::actor_addr agent;
  containerizer_actor containers;
  /// Of a kill that names none.
  std::chrono::milliseconds kill_grace{};
  wakeup_timer timer;
};

/// COMMAND EXECUTOR: the built-in executor.
command_executor_actor::behavior_type command_executor(
  command_executor_actor::stateful_pointer<command_executor_state> self,
  agent_actor agent, containerizer_actor containers,
  std::chrono::milliseconds kill_grace);

} // namespace agora
