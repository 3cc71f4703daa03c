// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/framework_state_settings.hpp"
#include "runtime/messaging/address.hpp"

#include "agora/v1/machines.pb.h"
#include "agora/v1/masters.pb.h"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

namespace agora {

class access_guard;
class cluster_authority;
class cluster_key;
class cluster_state;

namespace history {
class recorder;
} // namespace history

/// Changes of the stored state that are written at once, but for those of the
/// last entry: a batch of the store has a limit.
inline constexpr size_t bytes_per_applied = size_t{4} << 20;

/// How a master decides, and what it takes at most. Every limit has a defined
/// answer; see docs/reference/limits.md.
struct master_settings {
  /// For people and for v1.MasterInfo.
  std::string software;
  /// Where this master is reached.
  node_address address;

  /// An offer that its framework neither accepted nor declined by then is
  /// rescinded. Zero: offers do not run out.
  std::chrono::nanoseconds offer_timeout = std::chrono::seconds{120};

  /// An agent that is lost for this long becomes unreachable.
  std::chrono::nanoseconds agent_timeout = std::chrono::seconds{75};

  /// Takes the place of agent_timeout while more than half of the agents are
  /// missing, as after a start of the master or in a partition.
  std::chrono::nanoseconds agent_reattach_timeout = std::chrono::minutes{10};

  /// How long a restored master waits for agents that it has no record of. It
  /// should exceed the longest pause between an agent's dials.
  std::chrono::nanoseconds restore_wait = std::chrono::seconds{8};

  /// How long frameworks may take to come back after a start of the master,
  /// whatever their failover timeout: it was the master that was away.
  std::chrono::nanoseconds framework_reattach_timeout
    = std::chrono::minutes{10};

  /// Agents that are marked unreachable in one second at most: a master whose
  /// own network has failed must not give up on a whole cluster at once.
  uint32_t unreachable_per_second = 10;

  /// What a decline without filters refuses an agent for, as in the field.
  std::chrono::nanoseconds default_refuse = std::chrono::seconds{5};

  /// Tasks in one ACCEPT call.
  size_t tasks_per_accept = 10'000;
  /// Offers in one ACCEPT or DECLINE call.
  size_t offers_per_call = 10'000;
  /// Tasks in one RECONCILE call that are answered at once. The rest follow in
  /// slices.
  size_t tasks_per_reconcile = 100'000;
  /// Roles of one framework.
  size_t roles_per_framework = 100;
  /// Tasks that a query lists if it does not say, and at most.
  uint32_t query_tasks_default = 1'000;
  uint32_t query_tasks_limit = 10'000;
  /// Items and bytes of one page of any other list; the bytes also bound a list
  /// of tasks. One item may go beyond them by its own size.
  uint32_t query_items_limit = 5'000;
  size_t query_bytes_limit = size_t{2} << 20;
  /// Tasks that a framework which asks for all of its own is told of at once;
  /// the next ones follow with the next tick.
  size_t tasks_per_reconcile_slice = 1'000;
  /// What frameworks may keep in the cluster's log for themselves.
  framework_state_settings framework_state;
  /// Orphans that are remembered of one agent.
  size_t orphans_per_agent = 10'000;
  /// Entries proposed and not yet applied, and their bytes. Beyond that, what
  /// agents and frameworks send waits until the log has caught up.
  size_t proposals_limit = 100'000;
  size_t proposals_bytes = size_t{256} << 20;
  /// Bytes that may wait in all. Beyond them, the largest sender is closed.
  size_t waiting_bodies_bytes = size_t{64} << 20;
  /// Bytes of the TaskInfos of all tasks, which every master keeps in memory.
  /// Further tasks are refused: no master could start again with more of them
  /// than it has room for.
  size_t task_infos_bytes = size_t{4} << 30;

  /// With a fault domain, agents of other regions are offered only to
  /// frameworks with the capability REGION_AWARE.
  v1::DomainInfo domain = {};

  /// Agents with gpus are offered only to frameworks with GPU_RESOURCES.
  bool filter_gpu_resources = false;

  /// REVOCABLE_RESOURCES has no effect. Many frameworks declare it without
  /// handling revocable offers, because Mesos makes none by default.
  bool no_revocable_offers = false;

  /// This master, as MESOS_COMPATIBLE frameworks are told of it; without an id.
  v1::MasterInfo mesos_info = {};

  /// Why this leader is not published, for its status only. It must not block.
  /// Null without ZooKeeper.
  std::function<std::string()> zookeeper_problem = {};

  /// Both are null without security.
  std::shared_ptr<cluster_authority> authority = {};
  std::shared_ptr<access_guard> guard = {};

  /// Seals the secrets of a master without security. It is null if there is an
  /// authority, and unless only this machine reaches the master.
  std::shared_ptr<const cluster_key> secrets_key = {};

  /// Is shown every applied entry. Null if this master keeps no history.
  std::shared_ptr<history::recorder> recorder = {};

  /// This master's serialized report for `agora doctor`. It must not block, and
  /// may be null.
  std::function<std::string()> node_report = {};

  /// Whether a fresh backup allows raising the cluster version to this one. If
  /// not, it has one made. It must not block. Null: no backup is needed.
  std::function<bool(uint32_t)> backup_before_raise = {};

  /// Gets the state of a secure leader whenever a secret may have changed, and
  /// null while this master does not lead. It must not block, and may be null.
  std::function<void(const cluster_state*)> follow_secrets = {};

  /// This program's release, which tenants' schedulers follow; see
  /// own_software(). Empty: they are left alone.
  std::string release = {};
};

/// After so long without a word a session is given up: in time for the agent
/// timeout to be kept, and not at once for a peer that is only slow.
constexpr std::chrono::nanoseconds
session_silence(std::chrono::nanoseconds agent_timeout) {
  return agent_timeout * 3 / 5;
}

} // namespace agora
