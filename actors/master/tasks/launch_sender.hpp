// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/state/master_context.hpp"
#include "actors/master/tasks/executor_shutdown.hpp"

#include <deque>
#include <map>
#include <variant>
#include <vector>

namespace agora {

/// Sends committed launches to their agents. While an agent's session is full,
/// only the ids of its launches wait here; the state has the rest.
/// Frameworks' calls for an agent pass here too, so that none overtakes a
/// launch.
class launch_sender {
public:
  /// For each framework, of the calls that wait behind launches.
  static constexpr size_t held_bytes_limit = size_t{64} << 20;

  explicit launch_sender(master_context& context) : context_(context) {
    // nop
  }

  /// Does nothing without a session: unconfirmed tasks are sent when their
  /// agent attaches.
  void send(const agent_id& agent, const framework_id& framework,
            std::vector<proposed_launch> launches);

  /// Sends a MESSAGE, SHUTDOWN or WRITE_FILES after all launches that were
  /// accepted for its agent. It is dropped if that agent is not connected,
  /// unless it is a SHUTDOWN that is logged.
  /// @returns errc::limit_reached.
  status relay(const framework_id& framework, v1::scheduler::Call& call);

  /// Sends a logged order after the launches that were applied before it.
  void send(const shutdown_order& order);

  /// Sends a logged kill. If the task's executor is to be shut down, the kill
  /// stays behind that order, or else the task would get less grace.
  void repeat_kill(session_number session, const task_record& task);

  /// Sends the calls that have waited for `entry`, once its launches were sent
  /// or rejected.
  void release_calls(const cluster::TasksAccepted& entry);

  /// Sends what waits until the session is full again.
  void resume(const agent_id& agent);

  void forget(const agent_id& agent);

private:
  struct waiting_launch {
    framework_id framework;
    launch_id launch;
    std::vector<task_id> tasks;
  };

  struct held_call {
    framework_id framework;
    session::MasterMessage message;
    size_t bytes = 0;
    /// It waits until `applied_tasks` has this value.
    size_t after_tasks = 0;
  };

  /// The calls for one agent that wait for the log.
  struct uncommitted_calls {
    size_t applied_tasks = 0;
    std::deque<held_call> calls;
  };

  void send_waiting(session_number session, const waiting_launch& what);
  void send_waiting(session_number session, held_call& call);

  /// The same as send_call, for what the log holds and an attachment repeats.
  void send_logged(const agent_id& agent, held_call call);

  /// Sends the call, or queues it behind the agent's waiting launches.
  void send_call(const agent_id& agent, held_call call);

  void count(held_call& call);
  void discount(const held_call& call);

  /// @returns its bytes.
  size_t add_launch(session_number session, const framework_id& framework,
                    proposed_launch launch, session::RunTasks& run);

  session::RunTasks& begin_run(session_number session,
                               const framework_record& framework);

  master_context& context_;
  /// A waiting task holds its resources, which limits their number.
  std::map<agent_id, std::deque<std::variant<waiting_launch, held_call>>>
    waiting_;
  std::map<agent_id, uncommitted_calls> uncommitted_;
  std::map<framework_id, size_t> held_bytes_;
};

/// As secrets_for(), as far as that agent's session may have them.
session::LaunchSecrets
secrets_to(const master_context& context, session_number agent,
           const framework_id& framework,
           const std::vector<v1::TaskInfo>& tasks,
           const std::optional<v1::ExecutorInfo>& group_executor);

} // namespace agora
