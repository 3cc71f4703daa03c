// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/service_id.hpp"

#include "agora/service/state.pb.h"
#include "agora/v1/usage.pb.h"

#include <map>
#include <optional>
#include <set>

namespace agora::service {

/// How far an instance's files are current. See file_handler.
struct file_delivery {
  /// Of the contents that it should have.
  uint64_t digest = 0;
  /// Tells the answer about these contents from earlier ones.
  uint64_t request = 0;
  bool is_written = false;
  timestamp retry_at = 0;
  timestamp pause = 0;
  /// Why they cannot be rendered or written.
  std::string error = {};
};

/// What an instance listens on, as its agent says. See listener_poller.
struct port_readings {
  /// By the task's name.
  std::map<std::string, v1::Listeners> by_task = {};
  timestamp asked_at = 0;
  /// When it is due, while it is in the poller's queue.
  timestamp queued_at = 0;
  /// Since `asked_at`: the answers with a list, and whether one had none.
  int lists = 0;
  bool lacks_list = false;
  /// The requests in a row that were answered without a list.
  int failures = 0;
  /// It listens on all ports that anyone waits for.
  bool is_settled = false;
  /// Requests that failed before this time found a port still closed.
  timestamp serves_from = 0;
};

/// How far an instance's agent has pulled the next version. See pull_handler.
struct pull_progress {
  /// The configuration whose images it pulls, and how many it has.
  timestamp config = 0;
  size_t pulled = 0;
  /// Of the present attempt; 0 between two.
  uint64_t request = 0;
  timestamp ask_at = 0;
  /// The calls since the last answer.
  int unanswered = 0;
  /// The instance is kept for the pull.
  bool is_awaited = false;
  /// What it pulls now, and how far it is, for people.
  std::string image = {};
  std::string detail = {};
};

/// Whether an instance that claims to be the primary is still heard of. See
/// primary_handler.
struct claim_watch {
  timestamp probe_at = 0;
  /// The probes since its agent's last answer.
  int unanswered = 0;
  /// Its agent has answered since it was last silent.
  bool is_heard = false;
  /// Since when its check gets no answer.
  std::optional<timestamp> doubted_at = {};
};

/// One copy of an app, or of all containers of a pod.
struct instance {
  InstanceRecord record;
  /// False from a failover until the master has answered for it.
  bool confirmed = true;
  /// Its agent is being drained, the master needs its volumes, or it is moved.
  bool leaving = false;
  file_delivery files = {};
  /// When its agent may next be asked whether it runs. See trial_handler.
  timestamp probe_at = 0;
  /// The master has said that the cluster network no longer needs it.
  bool has_left_network = false;
  port_readings listening = {};
  pull_progress next_images = {};
  claim_watch watch = {};
  /// It has written to a VOLUME of its image, and its agent will retain that.
  bool has_retainable_data = false;

  bool is_unreachable() const {
    return record.has_unreachable_at();
  }

  /// A stop ends the claim at once, or it would block the successor's.
  bool claims_primary() const {
    return record.claim() == InstanceRecord::CLAIMS && !record.stopping();
  }

  /// A pod's containers may also have finished.
  bool is_running() const;

  /// Unset while there is no result, and without health checks.
  std::optional<bool> healthy() const;

  /// Running, healthy and ready, as far as it has such checks; subscribed, if
  /// it is a scheduler.
  bool is_available() const;

  /// Available, not on trial, and it answers where its predecessors did: it may
  /// displace another instance.
  bool is_proven() const {
    return is_available() && !record.has_trial() && !record.awaits_answer();
  }

  /// When it began to run, or last began to pass its health checks.
  timestamp ready_at() const;

  /// It was available when it was last seen. Losing sight of its agent is no
  /// evidence that it has stopped serving.
  bool may_serve() const;

  /// It has passed its checks and its trial, whatever became of it later.
  bool has_worked() const;

  /// Its agent has not been heard of since a failover, or is unreachable.
  bool is_unknown() const {
    return !confirmed || is_unreachable();
  }

  /// Whether it counts towards the number of instances: it is not being killed,
  /// and not unreachable for longer than `strategy` allows.
  bool is_active(const UnreachableStrategy& strategy, timestamp now) const;
};

/// By instance id.
using instance_map = std::map<std::string, instance>;

/// The numbers that a numbered app lacks. An instance holds its number until it
/// has ended, or has been unreachable for too long.
std::set<uint32_t> free_numbers(const App& app, const instance_map& instances,
                                timestamp now);

inline std::string task_id_of(const std::string& instance_id,
                              const InstanceRecord::Task& task) {
  return instance_id + "." + task.name();
}

} // namespace agora::service
