// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/core/agent_books.hpp"

#include <cstdint>

namespace agora {

/// What an event means for a custom executor's tasks. The functions here change
/// no task: agent_machine routes the outcome.
enum class executor_outcome : uint8_t {
  none,
  /// Its process is over, and no more updates can come.
  ended,
  /// The earlier agent process stored it but never started it.
  unstarted,
};

/// Finds the executor, or adds it. `info` is null for plain commands.
held_executor& ensure_executor(agent_books& books, const executor_key& key,
                               executor_kind kind, const v1::ExecutorInfo* info,
                               const secrets_ptr& secrets,
                               const launch_id& launch, agent_effects& out);

/// Starts its actor or its process, once.
void start_executor(agent_books& books, held_executor& executor,
                    agent_effects& out);

/// Starts an unstarted executor in a new container: the old id is used up.
void restart_executor(agent_books& books, held_executor& executor,
                      agent_effects& out);

/// Called before tasks are handed over: a custom executor's container grows.
void prepare_for_tasks(agent_books& books, held_executor& executor,
                       agent_effects& out);

/// A custom executor subscribes, for the first time or again.
/// @returns errc::not_found, errc::conflict: the session is of no use.
status executor_subscribed(agent_books& books, const executor_key& key,
                           session_number session, agent_effects& out);

executor_outcome executor_session_lost(const agent_books& books,
                                       held_executor& executor, moment now);

executor_outcome executor_process_changed(const agent_books& books,
                                          held_executor& executor,
                                          const container_event& event,
                                          moment now);

/// The executor took too long to register, to come back or to end.
executor_outcome executor_due(held_executor& executor, agent_effects& out);

void tell_shutdown(const executor_key& key, agent_effects& out);

/// SHUTDOWN first; what is left after the grace period is killed. The wish is
/// stored, so that it outlives this process.
void begin_shutdown(agent_books& books, held_executor& executor, moment now,
                    agent_effects& out);

/// A custom executor was told to end, now or by an earlier agent process: it
/// has what is left of its grace period.
void begin_end(const agent_books& books, held_executor& executor, moment now);

/// Tells the master of its end, and destroys `executor`.
void remove_executor(agent_books& books, const held_executor& executor,
                     agent_effects& out);

/// Ends the built-in executor of a group if all its tasks have ended.
void end_group_executor(agent_books& books, const executor_key& key,
                        agent_effects& out);

/// Shuts down the executor of a task that has ended, if it is dedicated to it.
void end_dedicated_executor(agent_books& books, const task_key& ended,
                            moment now, agent_effects& out);

/// Ends a custom executor that was never started if all its tasks have ended.
void end_unneeded_executor(agent_books& books, const executor_key& key,
                           agent_effects& out);

/// Tells the master, whose log counts what the executor of a launch uses, that
/// it does not run here, unless it does.
void tell_absent(const agent_books& books, const executor_key& key,
                 agent_effects& out);

} // namespace agora
