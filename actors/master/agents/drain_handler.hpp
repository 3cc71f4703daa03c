// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/core/master_context.hpp"

#include <optional>
#include <set>

namespace agora {

/// Empties agents that are drained. DRAIN_AWARE frameworks get an inverse offer
/// and have until the deadline; all other tasks are killed at once. The drain
/// is in the log, so a new leader takes it up.
class drain_handler {
public:
  explicit drain_handler(master_context& context) : context_(context) {
    // nop
  }

  /// Takes up the drains in the state.
  void begin();

  /// The agent's maintenance was set, or it has adopted a task.
  void review(const agent_id& id);

  /// Something on the agent has ended, or it has attached: ends its executors
  /// once no task is left, and then marks it gone if the drain says so.
  void advance(const agent_id& id);

  /// Tells a scheduler that has subscribed of the drains that concern it.
  void notify(const framework_record& framework);

  void kill_overdue();

  std::optional<offer_book::time_point> next_deadline() const {
    return deadlines_.next();
  }

private:
  void kill_tasks(const agent_record& agent, bool overdue);

  /// Sends an inverse offer.
  void tell(const framework_record& framework, const agent_record& agent);

  void rescind(const agent_id& agent);

  master_context& context_;
  /// The frameworks that have an inverse offer for each agent.
  std::map<agent_id, std::set<framework_id>> notified_;
  std::set<agent_id> draining_;
  deadline_queue<agent_id> deadlines_;
};

/// Whether a drain leaves the framework's tasks to it until the deadline.
bool is_drain_aware(const framework_record& framework);

} // namespace agora
