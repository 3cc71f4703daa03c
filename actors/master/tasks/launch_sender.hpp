// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/core/master_context.hpp"

#include <deque>
#include <map>
#include <vector>

namespace agora {

/// Sends committed launches to their agents. While an agent's session is full,
/// only the ids of its launches wait here; the state has the rest.
class launch_sender {
public:
  explicit launch_sender(master_context& context) : context_(context) {
    // nop
  }

  /// Does nothing without a session: unconfirmed tasks are sent when their
  /// agent attaches.
  void send(const agent_id& agent, const framework_id& framework,
            std::vector<proposed_launch> launches);

  /// Sends waiting launches until the session is full again.
  void resume(const agent_id& agent);

  void forget(const agent_id& agent) {
    waiting_.erase(agent);
  }

private:
  struct waiting_launch {
    framework_id framework;
    launch_id launch;
    std::vector<task_id> tasks;
  };

  void send_waiting(session_number session, const waiting_launch& what);

  /// @returns its bytes.
  size_t add_launch(session_number session, const framework_id& framework,
                    proposed_launch launch, session::RunTasks& run);

  session::RunTasks& begin_run(session_number session,
                               const framework_record& framework);

  master_context& context_;
  /// A waiting task holds its resources, which limits their number.
  std::map<agent_id, std::deque<waiting_launch>> waiting_;
};

} // namespace agora
