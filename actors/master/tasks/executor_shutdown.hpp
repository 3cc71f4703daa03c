// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/state/master_context.hpp"

namespace agora {

/// Tells an agent to end an executor with its tasks.
struct shutdown_order {
  agent_id agent;
  executor_key executor;
  bool revokes_token = false;
  /// Its place in the log; empty unless it was applied.
  launch_id position = {};

  session::MasterMessage message() const;
};

/// The order of an entry that was applied at `position`.
shutdown_order order_in(const cluster::ShutdownRequested& entry,
                        const launch_id& position);

/// Logs the order, which is sent to the agent when it is applied.
/// @returns false if the log does not know the executor.
bool propose_shutdown(master_context& context, const shutdown_order& order);

/// Logs the kills that a scheduler's SHUTDOWN implies, so that discovery and
/// the history see the tasks as ending.
void propose_kills_of(master_context& context, const framework_id& framework,
                      const v1::scheduler::Call::Shutdown& call);

} // namespace agora
