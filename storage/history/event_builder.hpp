// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/cluster/cluster_state.hpp"
#include "storage/history/position.hpp"
#include "storage/history/queue_shares.hpp"

#include "agora/history/events.pb.h"

namespace agora::history {

inline size_t queued_size(const std::string& event) {
  return sizeof(std::string) + event.size();
}

/// Derives serialized Events. It copies chosen fields only, so that no command,
/// variable, URI or status message reaches the history.
class event_builder {
public:
  /// @param state As it is after the entry at `at`.
  /// @param at By the leader's clock.
  /// @param scratch Reused between entries, which saves its allocations.
  event_builder(const cluster_state& state, position at, Event& scratch,
                std::vector<std::string>& out)
    : state_(state), at_(at), event_(scratch), out_(out) {
    // nop
  }

  /// Adds the events that `shares` admits. One event counts those of a
  /// transaction that do not fit.
  void add_entry(const applied_entry& applied, const cluster::Entry& entry,
                 queue_shares& shares);

  /// One event for each agent, task and executor that is alive.
  /// @param roles Empty: all.
  void add_checkpoint(const queue_shares::role_set& roles = {});

private:
  void begin(Event::Kind kind, std::string_view action);
  void begin_framework(Event::Kind kind, std::string_view action,
                       const framework_id& id, std::string_view role = {});
  void begin_task(const task_record& task, std::string_view action);
  void begin_agent(const agent_record& agent, std::string_view action);
  void set_agent(const agent_id& id);
  void set_message(std::string_view text);
  void finish();
  bool wants_role(const std::string& role) const;

  void add_operator_action(const cluster::Entry& entry);
  void add_cluster_change(const applied_entry& applied,
                          const cluster::Entry& entry);
  void add_agent_change(const applied_entry& applied,
                        const cluster::Entry& entry);
  void add_framework_change(const applied_entry& applied,
                            const cluster::Entry& entry);
  void add_kill(const task_record& task, const session::KillCause& cause);
  void add_transition(const task_transition& change);
  void add_executor(const executor_change& executor, v1::TaskState state);
  void add_executors(const agent_record& agent);
  void add_recorded(const framework_id& framework, const std::string& bytes);

  const cluster_state& state_;
  position at_;
  /// What selects the events: the first for an entry, the second for a
  /// checkpoint.
  queue_shares* shares_ = nullptr;
  const queue_shares::role_set* roles_ = nullptr;
  uint32_t ordinal_ = 0;
  const task_transition* last_transition_ = nullptr;
  Event& event_;
  std::vector<std::string>& out_;
};

} // namespace agora::history
