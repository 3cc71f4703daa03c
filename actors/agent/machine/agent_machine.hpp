// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/checkpoint/agent_checkpoint.hpp"
#include "actors/agent/core/agent_books.hpp"
#include "actors/agent/executors/executor_lifecycle.hpp"

#include <string>
#include <utility>

namespace agora {

/// Owns the agent's tables. Every change is one of these inputs, which it
/// routes to launch/, tasks/ and executors/. It has no clock and does no I/O:
/// after each input, the actor performs `take_effects`.
class agent_machine {
public:
  /// @param random 16 random bytes of this process.
  agent_machine(agent_options options, std::string random)
    : books_(std::move(options), std::move(random)) {
  }

  const agent_books& books() const {
    return books_;
  }

  agent_effects take_effects() {
    return std::exchange(out_, {});
  }

  /// The first input; see recover_agent.
  void recover(agent_checkpoint stored, const std::string& random,
               const std::string& boot_id, moment now);

  // -- a launch, in order -----------------------------------------------------

  /// @returns how many tasks have no usable id; see accept_run_tasks.
  size_t run(session::RunTasks& request, moment now);
  void stored(const start_tasks& launch, moment now);
  void update(const executor_key& from, v1::TaskStatus update, moment now);
  void checked(const check_report& report, moment now);
  void acknowledge(const task_key& key, const std::string& uuid);
  void stream_reported(const stream_report& report, moment now);

  // -- from the master --------------------------------------------------------

  /// Fails as take_attached does.
  status attached(const session::AgentAttached& answer);
  void detached();
  /// @returns whether the task is held here.
  bool kill(const session::KillTask& request, moment now);
  /// An orphan belongs to its framework again.
  void adopt(const task_key& key);
  /// Ignores an order that is older than one of the executor's launches.
  void shut_down(const session::ShutdownExecutor& order, moment now);
  void shut_down(const executor_key& key, moment now);
  void shut_down(const framework_id& framework, moment now);
  /// The agent was marked gone: ends all that it holds, orphans included.
  void shut_down_all(moment now);

  // -- the shutdown of the machine; see host_shutdown.hpp ---------------------

  void stop_tasks(moment now);
  void continue_stopping(bool is_attached, moment now);

  // -- from executors ---------------------------------------------------------

  /// Takes a custom executor's unacknowledged updates, and sends it what it has
  /// missed. Fails as executor_subscribed does.
  status subscribe(const executor_key& key, session_number session,
                   v1::executor::Call::Subscribe& claim, moment now);
  void session_lost(session_number session, moment now);
  void process_changed(const container_event& event, moment now);
  void unstarted(const task_key& key);
  void tick(moment now);

private:
  /// Refuses a custom executor's token from now on.
  void revoke_token(const executor_key& key);

  void route(held_executor& executor, executor_outcome outcome, moment now);
  void forget(const task_key& key);

  agent_books books_;
  agent_effects out_;
};

} // namespace agora
