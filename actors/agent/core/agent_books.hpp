// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/agent_options.hpp"
#include "actors/agent/checkpoint/checkpoint_keys.hpp"
#include "actors/agent/core/agent_effects.hpp"
#include "actors/agent/core/agent_history.hpp"
#include "actors/agent/core/executor_table.hpp"
#include "actors/agent/core/port_table.hpp"
#include "actors/agent/core/postponed_launches.hpp"
#include "actors/agent/core/task_table.hpp"
#include "runtime/base/wall_clock.hpp"
#include "runtime/resources/port_history.hpp"

#include "agora/checkpoint/records.pb.h"
#include "agora/session/agent.pb.h"
#include "agora/v1/frameworks.pb.h"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace agora {

/// When a decision is made, on both clocks.
struct moment {
  std::chrono::steady_clock::time_point steady;
  wall_time wall;
};

/// No grace period is longer, whatever a framework asks for.
inline constexpr std::chrono::hours longest_grace{24 * 30};

/// How far the shutdown of the machine has come; see machine/host_shutdown.hpp.
/// It is not stored, so the next agent process takes tasks again.
struct host_shutdown {
  enum class step : uint8_t { notice, killing, reporting, done };
  static constexpr auto reason = "the machine is shutting down";

  step at = step::notice;
  std::chrono::steady_clock::time_point notice_ends;
  std::chrono::steady_clock::time_point grace_ends;
  /// When the present step ends at the latest.
  std::chrono::steady_clock::time_point deadline;
};

/// Everything that an agent knows. agent_machine owns it, and lends it to the
/// decisions of launch/, tasks/ and executors/.
struct agent_books {
  agent_books(agent_options with, std::string random);

  agent_options options;
  checkpoint_keys keys;
  /// The directory of all sandboxes.
  std::string sandboxes;
  checkpoint::AgentIdentity identity;
  std::map<framework_id, v1::FrameworkInfo> frameworks;
  task_table tasks;
  /// Launches of tasks whose ids are those of tasks that are to go.
  postponed_launches postponed;
  executor_table executors;
  /// Kept for the next leader; see freed_port_table.
  port_history freed_ports;
  port_table ports;
  std::optional<host_shutdown> shutdown;
  agent_history history;
  agent_counters counters;

  agent_id id() const {
    return agent_id{identity.agent_id()};
  }

  /// Tells this process from every other with the same identity.
  const std::string& process_token() const {
    return random_;
  }

  /// Unique among everything that this agent ever ran.
  container_id next_container();

  uint64_t next_group() {
    return ++groups_;
  }

  /// After a restart: a group number that is in use.
  void group_seen(uint64_t number);

  /// 16 bytes that no other update ever had or will have.
  std::string next_uuid();

  /// A status of `task` as an agent makes it, complete.
  v1::TaskStatus make_status(const held_task& task, v1::TaskState state,
                             v1::TaskStatus::Reason reason, std::string text,
                             moment now);

  /// Sets what every update of `task` must have and its maker has left out. Its
  /// time is never before the last one's, whatever the machine's clock does:
  /// updates are ordered by it.
  void complete(const held_task& task, v1::TaskStatus& news, moment now);

  /// Takes `news` as the task's newest and has it recorded.
  /// @pre The task's checkpoint is on disk, and it has not ended.
  void record(held_task& task, v1::TaskStatus&& news, agent_effects& out);

  /// Records a terminal status that the agent itself gives.
  void end(held_task& task, v1::TaskState state, v1::TaskStatus::Reason reason,
           std::string text, moment now, agent_effects& out) {
    record(task, make_status(task, state, reason, std::move(text), now), out);
  }

  /// Gives a task or a custom executor a new container and sandbox.
  void place(held_task& task);
  void place(held_executor& executor);

  /// Whether the framework has the capability.
  bool capable(const framework_id& id,
               v1::FrameworkInfo::Capability::Type what) const;

  /// Forgets the framework if nothing of it is left.
  void drop_if_unused(const framework_id& id, agent_effects& out);

  void store_identity(agent_effects& out) const;
  void store(const held_executor& executor, agent_effects& out) const;

  /// Stores what has changed of a task whose checkpoint is written, or about to
  /// be. Many may change together, so that takes few bytes each.
  void store_change(const held_task& task, agent_effects& out) const;

private:
  /// 16 random bytes of this process.
  std::string random_;
  uint64_t uuids_ = 0;
  uint64_t containers_ = 0;
  uint64_t groups_ = 0;
};

/// The sandbox of one attempt, below the agent's work directory. Ids become
/// names of directories, whatever bytes they have.
std::string sandbox_path(const agent_books& books,
                         const framework_id& framework,
                         const std::string& task_or_executor,
                         const container_id& container);

/// The ids in a message that has a framework_id and an executor_id or task_id.
template <class Message>
executor_key executor_named_in(const Message& what) {
  return {id_of<framework_id>(what.framework_id()),
          id_of<executor_id>(what.executor_id())};
}

template <class Message>
task_key task_named_in(const Message& what) {
  return {id_of<framework_id>(what.framework_id()),
          id_of<task_id>(what.task_id())};
}

} // namespace agora
