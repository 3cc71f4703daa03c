// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// The one way in which a master kills a task: propose_kill logs it, send_kill
// tells the agent, and explain_kill names the cause in the last status.
#pragma once

#include "actors/master/state/operator_call.hpp"

#include <optional>
#include <string>

namespace agora {

struct kill_order {
  task_key task;
  session::KillCause::Kind cause = session::KillCause::UNKNOWN;
  std::string requester = {};
  /// Replaces the task's own policy.
  std::optional<v1::KillPolicy> policy = {};
  std::string message = {};
  /// If set, no other launch of the task is killed.
  launch_id launch = {};
  /// If positive, the agent is told only by a later kill.
  std::chrono::nanoseconds drain = {};
};

/// The grace period of its latest kill, or else its own.
std::chrono::nanoseconds grace_of(const task_record& task);

/// Logs a kill, with no more grace than a drain of the task's agent allows.
/// A preemptible task gets at most preemption_wait_limit.
void propose_kill(master_context& context, const kill_order& order,
                  proposal_context why = {});

/// An operator's kill. It is answered when its entry is applied.
status kill_for_operator(const operator_call& call);

/// `policy` may be null.
session::MasterMessage kill_message(const task_key& task,
                                    const v1::KillPolicy* policy);

/// Tells an agent to kill a task: one whose kill is in the log, or one that
/// must not run according to the log.
void send_kill(master_outbox& out, session_number agent, const task_key& task,
               const v1::KillPolicy* policy);

/// Adds the logged cause to an agent's TASK_KILLED. A scheduler's own kill
/// keeps the agent's words, as does any other state. But a command that fails
/// after its gang broke counts as killed: it has lost its peers.
void explain_kill(const task_record& task, v1::TaskStatus& update);

/// Whether a drain of its agent allows the task less grace than it would get
/// from a kill with `policy`.
bool drain_shortens_grace(const task_record& task,
                          const v1::KillPolicy& policy = {});

} // namespace agora
