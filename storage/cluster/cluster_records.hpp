// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/ids.hpp"
#include "runtime/base/launch_id.hpp"
#include "runtime/resources/resources.hpp"
#include "runtime/validation/task_states.hpp"
#include "storage/cluster/framework_space.hpp"
#include "storage/cluster/interned_string.hpp"

#include "agora/cluster/records.pb.h"
#include "agora/v1/agents.pb.h"
#include "agora/v1/commands.pb.h"
#include "agora/v1/frameworks.pb.h"
#include "agora/v1/tasks.pb.h"

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

// What the cluster's state knows of each thing. The lower-case names are the
// records in memory; agora.cluster.*Record are their stored form. Whoever gets
// a const reference may keep it until the next entry is applied.

namespace agora {

struct agent_record;
struct framework_record;

/// How many tasks are in which state.
class task_counts {
public:
  size_t of(v1::TaskState state) const {
    return counts_[static_cast<size_t>(state)];
  }

  /// Tasks that have not ended.
  size_t live() const;

  /// All, ended and not acknowledged ones included.
  size_t total() const;

  void add(v1::TaskState state) {
    ++counts_[static_cast<size_t>(state)];
  }

  void remove(v1::TaskState state) {
    --counts_[static_cast<size_t>(state)];
  }

  friend bool operator==(const task_counts&, const task_counts&) = default;

private:
  std::array<uint32_t, v1::TaskState_ARRAYSIZE> counts_{};
};

/// The tasks of one LAUNCH_GROUP.
struct task_group {
  /// Unique within the cluster.
  uint64_t number = 0;
  /// A serialized v1::ExecutorInfo.
  std::string executor;
  /// Its tasks that have a task_record.
  size_t members = 0;
};

/// Tasks on any agents that have started as one.
struct gang_record {
  /// The ids of those that have a task_record; never empty.
  std::set<std::string> tasks;
  /// Set once they must end. Each leader kills those that are left.
  std::optional<session::KillCause> broken;
};

/// A task that has not ended, or whose terminal state its framework has not
/// acknowledged. There may be a million: what is long stays serialized, what
/// is shared is interned.
struct task_record {
  /// Never null.
  framework_record* framework = nullptr;
  /// Never null.
  agent_record* agent = nullptr;
  /// Its key in framework_record::tasks.
  const std::string* id = nullptr;
  /// Of the custom or group executor; empty for commands.
  interned_string executor;
  interned_string name;
  /// Whose share its resources count for.
  interned_string role;
  v1::TaskState state = v1::TASK_STAGING;
  /// The agent has stored it.
  bool confirmed = false;
  bool kill_requested = false;
  resources amount;
  /// Which launch of this task id it is.
  launch_id launch;
  int64_t launched_ns = 0;
  /// 0 until it has ended.
  int64_t ended_ns = 0;
  /// A serialized v1::TaskInfo, as the framework gave it.
  std::string task_info;
  /// The newest v1::TaskStatus, serialized, without task_id and agent_id; see
  /// latest_status. Empty as long as nothing was reported.
  std::string status;
  /// Null if it was launched alone.
  std::shared_ptr<task_group> group;
  /// Null if the kill did not come with one.
  std::unique_ptr<const v1::KillPolicy> kill_policy;
  /// Of its first kill. Null if that was logged before cluster version 12.
  std::unique_ptr<const session::KillCause> kill_cause;
  /// As in its TaskInfo; null if unset there.
  std::unique_ptr<const v1::Preemptible> preemptible;
  std::unique_ptr<const v1::GangMember> gang;

  /// It is preempted, and its framework still has time to kill it.
  bool is_draining() const {
    return kill_cause && kill_cause->has_drain_until_ns();
  }

  /// Whether its agent is to kill it.
  bool is_kill_due() const {
    return kill_requested && !is_draining();
  }

  task_key key() const;

  executor_id executor_name() const {
    return executor_id{executor.text()};
  }

  /// It has ended and waits for its acknowledgement.
  bool terminal() const;

  /// The newest status, complete; made up (TASK_STAGING, by the master) if
  /// nothing was reported yet.
  v1::TaskStatus latest_status() const;

  /// The uuid that the newest status has to be acknowledged with; empty if it
  /// needs none.
  std::string_view status_uuid() const;

  /// Nothing has happened to it since its launch.
  bool untouched() const {
    return state == v1::TASK_STAGING && !confirmed && !kill_requested
           && status.empty();
  }

  /// The place in the log of its executor's pending shutdown; empty for none.
  launch_id pending_shutdown() const;

  /// Whether it was launched before, or after, that shutdown.
  bool precedes_shutdown() const;
  bool follows_shutdown() const;
};

/// A custom executor that holds resources on an agent.
struct executor_record {
  framework_record* framework = nullptr;
  agent_record* agent = nullptr;
  executor_id id;
  interned_string role;
  resources amount;
  /// See describe_executor.
  std::string description;
  /// The place in the log of its pending shutdown; empty if it has none.
  launch_id shutdown;
  bool shutdown_revokes_token = false;

  executor_key key() const;
};

/// What one framework uses of one agent in one role.
struct agent_usage {
  framework_id framework;
  std::string role;
  resources amount;
};

/// An agent, from its admission until it was marked gone long ago.
struct agent_record {
  agent_id id;
  std::string uid;
  uint64_t incarnation = 0;
  /// Of the info, what is asked for often.
  std::string hostname;
  int32_t port = 0;
  /// A serialized v1::AgentInfo: there may be 50,000, and as an object it takes
  /// several times as much.
  std::string packed_info;
  cluster::AgentState state = cluster::AGENT_STATE_UNKNOWN;
  int64_t state_since_ns = 0;
  int64_t registered_ns = 0;
  std::string software;
  /// The name in its certificate; empty if it never showed one.
  std::string node;
  std::string boot_id;

  /// The info's resources, with the dynamic reservations and volumes that were
  /// made of them.
  resources total;
  /// What its tasks that have not ended, and its executors, hold; nothing
  /// while it is unreachable. Without shared volumes. Always fits into total.
  resources used;
  /// The same by framework and role; ordered, none empty.
  std::vector<agent_usage> usage;
  task_counts counts;
  /// Ordered by key: outcomes never depend on addresses.
  std::vector<task_record*> tasks;
  /// How many of them are preemptible.
  size_t preemptible_tasks = 0;
  /// By framework, then id.
  std::map<executor_key, executor_record> executors;

  /// Volumes whose data the agent has yet to remove.
  std::vector<session::DestroyedVolume> destroyed;
  /// The volumes of tenants that it last reported as retained.
  std::vector<cluster::RetainedVolume> retained;
  /// Of those of its volumes that were ever backed up.
  std::vector<cluster::VolumeBackup> backups;
  /// Of those that have had data; see volume_data.hpp.
  std::vector<cluster::VolumeData> data;

  /// Set while it is deactivated or drained.
  std::optional<cluster::Maintenance> maintenance;

  /// As it was attached, with the agent's id.
  v1::AgentInfo info() const;

  void set_info(const v1::AgentInfo& info);

  bool attached() const {
    return state == cluster::AGENT_ATTACHED;
  }

  /// Whether a drain has begun, be it over or not.
  bool has_drain() const {
    return maintenance && maintenance->has_drain();
  }

  /// Whether no task and no executor is left.
  bool idle() const {
    return counts.live() == 0 && executors.empty();
  }

  /// Whether what it runs counts as used. An unreachable agent's does not.
  bool counted() const {
    return state == cluster::AGENT_ATTACHED || state == cluster::AGENT_DETACHED;
  }
};

/// A framework that has not ended, or one of the ended that are remembered.
struct framework_record {
  framework_id id;
  v1::FrameworkInfo info;
  uint64_t incarnation = 0;
  cluster::FrameworkState state = cluster::FRAMEWORK_STATE_UNKNOWN;
  int64_t state_since_ns = 0;
  int64_t subscribed_ns = 0;
  /// Set from the first FrameworkEnded on.
  std::string end_reason;
  /// Orders the ended; 0 until then.
  uint64_t end_number = 0;

  /// It has the capability PARTITION_AWARE.
  bool partition_aware = false;
  task_counts counts;
  /// By task id; empty once it has ended.
  std::map<std::string, task_record, std::less<>> tasks;
  /// By agent, then executor id; empty once it has ended.
  std::map<std::pair<agent_id, executor_id>, executor_record*> executors;
  /// What it has stored for itself; empty once it has ended.
  framework_space space;
  /// What its schedulers subscribe with in place of the id; may be empty.
  std::string key;

  /// Finished and not acknowledged, by id; empty once it has ended.
  std::map<std::string, v1::OperationStatus> operations;
  /// Set if a parent runs its scheduler.
  std::optional<v1::Lineage> lineage;
  /// Those that have not ended, by name.
  std::map<std::string, framework_record*> children;
  /// How many schedulers it has had.
  uint64_t schedulers = 0;
  /// The launch that a restore has recovered this tenant from, until it gets a
  /// scheduler.
  launch_id recovered_from;
  /// Those of its tasks that it has yet to adopt after a restore, by id.
  std::map<std::string, cluster::OrphanState> orphans;
  /// By id.
  std::map<std::string, gang_record> gangs;

  /// Whether it outlives its schedulers by design, and so may store more.
  bool is_long_lived() const {
    return !key.empty() || lineage;
  }

  bool has_ended() const {
    return state == cluster::FRAMEWORK_ENDED;
  }

  /// Its end has begun and cannot be undone, but tasks or children are left.
  bool is_ending() const {
    return !has_ended() && !end_reason.empty();
  }

  bool connected() const {
    return state == cluster::FRAMEWORK_CONNECTED;
  }
};

/// The last status of an ended task, complete.
v1::TaskStatus status_of(const cluster::TaskRecord& record);

} // namespace agora
