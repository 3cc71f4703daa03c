// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/container_messages.hpp"
#include "storage/store/write_batch.hpp"

#include <caf/allowed_unsafe_message_type.hpp>

#include <chrono>
#include <optional>
#include <string>
#include <vector>

// Messages between the actors of one agent: plain values that never leave the
// process. What crosses between nodes is in proto/agora/session.

namespace agora {

// -- built-in executors -------------------------------------------------------

/// A task for a built-in executor, and where it is to run.
struct task_launch {
  v1::TaskInfo info;
  container_id container;
  std::string sandbox;
  /// The container was started by an earlier agent process.
  bool reattach = false;
  /// What the executor has reported of the task by then.
  v1::TaskState reported = v1::TASK_STAGING;
  /// Tasks of one executor with the same number end together; 0: alone.
  uint64_t group = 0;
  /// How long it has run under an earlier agent process: its completion time
  /// goes on, it does not begin anew.
  std::chrono::nanoseconds ran_for{0};
  secrets_ptr secrets = {};
  gpu_set gpus = {};
};

/// To a built-in executor. The tasks of a group come in one message.
struct tasks_launch {
  std::vector<task_launch> tasks;
};

/// From a built-in executor: the status updates of one turn, in order.
struct tasks_report {
  executor_key executor;
  std::vector<v1::TaskStatus> statuses;
};

/// From a built-in executor: the earlier agent process stored this task but
/// never started it. The executor has dropped it; the agent launches it again.
struct task_unstarted {
  task_key task;
};

// -- checks -------------------------------------------------------------------

/// To the health checker: the task runs.
struct checks_start {
  task_key task;
  std::vector<v1::HealthCheck> health_checks;
  std::optional<v1::CheckInfo> check;
  /// Sandbox, user and environment of command checks, and the stem of their
  /// containers' ids.
  container_start context;
  /// After a restart of the agent: how long the task has run, and what was
  /// last reported.
  std::chrono::nanoseconds ran_for{0};
  std::optional<bool> healthy;
  v1::CheckStatusInfo check_status;
  /// The file of the task's network namespace; empty on the host network.
  std::string network_namespace = {};
  bool exclusive_ports = false;
  /// The task's addresses in named networks.
  std::vector<std::string> addresses = {};
};

struct checks_stop {
  task_key task;
};

/// The end of one attempt of a check.
struct probe_done {
  uint64_t attempt = 0;
  /// The HTTP status or the exit code; 0 for a TCP connection. Unset if there
  /// was no answer.
  std::optional<int> code;
  std::string error;
};

/// From the health checker: a transition. One of the two results is set.
struct check_report {
  task_key task;
  std::optional<bool> healthy;
  std::optional<v1::CheckStatusInfo> check_status;
  std::string message;
  /// A health check has failed too often in a row.
  bool kill = false;
  /// If set, the report counts only if this container's ports are its own.
  container_id port_owner = {};
};

// -- the host -----------------------------------------------------------------

/// To the host monitor: check the machine now.
struct host_check_request {
  /// Empty before the agent is admitted.
  agent_id agent;
};

/// From the host monitor: why no task can be started; empty once they can.
struct host_report {
  std::string problem;
  /// Why mount and path disks are unusable, by root.
  std::map<std::string, std::string> disk_problems = {};

  bool operator==(const host_report&) const = default;
};

// -- the agent ----------------------------------------------------------------

/// To the agent, from whoever stops the process: say goodbye to the master and
/// end. By default, tasks go on running.
struct agent_stop {
  std::string reason;
  /// The machine is shutting down: stop the tasks first.
  bool stops_tasks = false;
};

/// Asks the agent for its id, for people and tests.
struct get_agent_status {};

struct agent_status {
  std::string uid;
  agent_id id;
  std::string cluster;
  uint64_t incarnation = 0;
  bool attached = false;
  size_t tasks = 0;
  size_t executors = 0;
  /// Sessions to masters, whether they lead or not.
  size_t masters = 0;
};

} // namespace agora

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::tasks_launch)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::task_unstarted)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::checks_start)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::checks_stop)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::probe_done)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::check_report)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::tasks_report)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::host_check_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::host_report)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::agent_stop)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::get_agent_status)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::agent_status)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::write_batch)
