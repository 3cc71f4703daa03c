// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/cluster/cluster_state.hpp"

#include "agora/history/events.pb.h"

namespace agora::history {

inline size_t queued_size(const std::string& event) {
  return sizeof(std::string) + event.size();
}

/// Derives serialized Events. It copies chosen fields only, so that no command,
/// variable, URI or status message reaches the history.
class event_builder {
public:
  /// @param state As it is after the entry at `index`.
  /// @param scratch Reused between entries, which saves its allocations.
  event_builder(const cluster_state& state, uint64_t index, Event& scratch,
                std::vector<std::string>& out)
    : state_(state), index_(index), event_(scratch), out_(out) {
    // nop
  }

  /// @param recorded_bytes The room for the events of a transaction. One event
  /// counts those that do not fit.
  void add_entry(const applied_entry& applied, const cluster::Entry& entry,
                 size_t recorded_bytes);

  /// One event for each agent, task and executor that is alive.
  void add_checkpoint();

private:
  void begin(Event::Kind kind, std::string_view action);
  void begin_framework(Event::Kind kind, std::string_view action,
                       const framework_id& id, std::string_view role = {});
  void begin_task(const task_record& task, std::string_view action);
  void begin_agent(const agent_record& agent, std::string_view action);
  void set_agent(const agent_id& id);
  void set_message(std::string_view text);
  void finish();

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
  void add_recorded(const framework_id& framework, const std::string& bytes,
                    size_t room);

  const cluster_state& state_;
  uint64_t index_;
  uint32_t ordinal_ = 0;
  Event& event_;
  std::vector<std::string>& out_;
};

} // namespace agora::history
