// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/messaging/address.hpp"

#include "agora/session/containers.pb.h"
#include "agora/v1/agents.pb.h"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace agora {

class access_guard;

/// How long an agent waits for what.
struct agent_timeouts {
  /// For a custom executor to subscribe after it was started.
  std::chrono::milliseconds executor_registration{60'000};
  /// For custom executors to subscribe again after the agent was restarted.
  std::chrono::milliseconds executor_reregistration{10'000};
  /// For an executor to end after SHUTDOWN, unless it names its own.
  std::chrono::milliseconds executor_shutdown_grace{5'000};
  /// For an ended executor's last messages to arrive.
  std::chrono::milliseconds executor_drain{2'000};
  /// How long executors live on without their agent.
  std::chrono::milliseconds executor_recovery{900'000};
  /// Between SIGTERM and SIGKILL, unless the task or the kill names its own.
  std::chrono::milliseconds kill_grace{5'000};
  /// Until an unacknowledged status update is sent again: doubles from the
  /// first to the last.
  std::chrono::milliseconds status_retry_first{10'000};
  std::chrono::milliseconds status_retry_last{600'000};
  /// Until a master that has refused this agent is tried again.
  std::chrono::milliseconds refused_retry{30'000};
  /// For a batch to be on disk. A device that is silent for longer has failed
  /// without saying so, and an agent that cannot store must not go on: it ends
  /// with an error, its tasks run on.
  std::chrono::milliseconds checkpoint{60'000};
  /// For a master to answer an attach.
  std::chrono::milliseconds attach{30'000};
  /// For frameworks to move their tasks off a machine that is shutting down.
  std::chrono::milliseconds shutdown_notice{30'000};
  /// From the start of that shutdown until all grace periods are cut short.
  std::chrono::milliseconds shutdown{300'000};
  /// How long TASK_STARTING waits for the task's next update, to share its
  /// write and its message.
  std::chrono::milliseconds starting_delay{20};
};

/// What one agent holds at most.
struct agent_limits {
  /// Tasks whose state is held; further ones are refused with a status.
  size_t tasks = 100'000;
  /// Updates of one task that wait for acknowledgement. Beyond it, the newest
  /// non-terminal one that was not sent yet is replaced.
  size_t pending_statuses_per_task = 64;
  /// One status; beyond it, its data is left out.
  size_t status_bytes = size_t{1} << 20;
  /// One message between a framework and its executor.
  size_t framework_message_bytes = size_t{1} << 20;
  /// One part of a file.
  size_t file_chunk_bytes = size_t{1} << 20;
  /// One body for the master or an executor; larger batches are split.
  size_t body_bytes = size_t{4} << 20;
  /// What is stored together, if it was asked for apart.
  size_t batch_bytes = size_t{8} << 20;
  /// The tasks and executors in the attach, which cannot be split: what is not
  /// needed is left out beyond this, and a launch with which even the rest
  /// would be larger is refused with a status. The agent's own description
  /// comes on top of it; a session's body takes 16 MiB.
  size_t attach_bytes = size_t{12} << 20;
  /// Tasks of launches that wait until an older task of the same id is gone.
  /// Further ones are refused with a status.
  size_t postponed_tasks = 10'000;
  /// Ended tasks whose sandboxes are still known by task id.
  size_t ended_sandboxes = 10'000;
  /// Sessions of custom executors and tools.
  size_t sessions = 10'000;
};

/// When the sandboxes of ended tasks and executors go.
struct sandbox_gc_settings {
  /// At most this old...
  std::chrono::seconds age{std::chrono::hours{24 * 7}};
  /// ... and the oldest go earlier while at most this fraction of the disk is
  /// free.
  double disk_headroom = 0.1;
  /// Between two looks.
  std::chrono::seconds interval{60};
  /// How long retained volumes are kept. Unset: until they are purged.
  std::optional<std::chrono::seconds> volume_retention;
};

/// How tasks' URIs are downloaded and their archives extracted.
struct fetcher_settings {
  std::filesystem::path program = "agora-fetch";
  /// Of each user's download cache.
  uint64_t cache_bytes = uint64_t{2} << 30;
  /// Proxies and certificate authorities.
  std::vector<std::pair<std::string, std::string>> environment;
};

/// How much of a task's stdout, and of its stderr, is kept.
struct output_settings {
  /// A file is rotated at this size; 0: never.
  uint64_t file_bytes = uint64_t{16} << 20;
  /// With the current one; at least 3.
  uint32_t files = 5;
};

/// Everything an agent is told. Plain values; reading them from flags and
/// files is the daemon's work.
struct agent_options {
  /// Where masters are reached; at least one.
  std::vector<node_address> masters;
  /// Holds sandboxes/ and run/. Must exist; absolute.
  std::filesystem::path work_dir;
  /// Hostname, port, resources and attributes.
  v1::AgentInfo info;
  /// Name and version of this program, for people.
  std::string software;
  /// Where executors on this machine reach this node's gateway.
  node_address own_address;
  /// Before every key in the store, so that agents can share one.
  std::string key_prefix = "agent/";
  agent_timeouts timeouts;
  agent_limits limits;
  sandbox_gc_settings gc;
  fetcher_settings fetcher;
  /// Where executors on this machine reach the HTTP API; port 0: nowhere.
  node_address http_address = {};
  /// The machine's numeric address, for MESOS_COMPATIBLE frameworks.
  std::string ip = {};
  /// The path of libmesos.so, for their executors; may be empty.
  std::string java_library = {};
  output_settings output = {};
  /// What it tells the masters about its host.
  session::IsolationSupport isolation = {};

  /// As in AttachAgent; empty for none.
  std::string machine_name = {};
  /// Null without security.
  std::shared_ptr<access_guard> guard = {};
  /// With a guard: signs the tokens of executors.
  std::string executor_key = {};
  /// The device files and the CDI name of each GPU, in the order in which they
  /// are assigned. Empty: `gpus` is only a number.
  std::vector<std::pair<std::string, std::string>> gpus = {};
  /// Answers the leader's request for `agora doctor`. It must not block, and
  /// may be null.
  std::function<std::string(const std::string&)> node_report = {};
  /// Whether it lends what its tasks reserve but do not use.
  bool lends = false;
  /// How long a task must have left room unused before that is lent.
  std::chrono::milliseconds lend_after{300'000};
  /// Between two readings of the tasks' use for the history; 0: none.
  std::chrono::milliseconds use_interval{10'000};
};

} // namespace agora
