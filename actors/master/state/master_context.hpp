// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/state/demand_registry.hpp"
#include "actors/master/state/agent_book.hpp"
#include "actors/master/state/master_counters.hpp"
#include "actors/master/state/master_outbox.hpp"
#include "actors/master/state/framework_book.hpp"
#include "actors/master/state/status_backlog.hpp"
#include "actors/master/master_settings.hpp"
#include "actors/master/state/freed_port_table.hpp"
#include "actors/master/state/launch_overlay.hpp"
#include "actors/master/state/offer_book.hpp"
#include "actors/master/state/disk_quota_table.hpp"
#include "actors/master/state/rotation_book.hpp"
#include "actors/session/send_backlog.hpp"
#include "runtime/base/wall_clock.hpp"
#include "storage/cluster/cluster_state.hpp"

#include <array>
#include <chrono>
#include <map>
#include <set>

namespace agora {

namespace external {
class external_handler;
}

class transfer_handler;

namespace network {
class network_handler;
}

/// What the desks of one leading master share. Each desk decides one subject;
/// all of them read the applied state, and change it by proposals only.
struct master_context {
  master_settings settings;
  /// What the log says, as far as it is applied.
  cluster_state state;
  /// What is proposed and not yet applied.
  launch_overlay overlay;
  agent_book agents;
  framework_book frameworks;
  offer_book offers;
  /// What frameworks are still to be told.
  status_backlog backlog;
  master_outbox out;
  /// Sessions of all kinds. One may end while its proposal is under way.
  std::set<session_number> open_sessions;

  /// This leader's.
  epoch own_epoch;
  /// Of the turn that is being handled.
  std::chrono::steady_clock::time_point now;
  wall_time wall;
  /// The newest entry that state has.
  uint64_t applied_index = 0;
  /// When this leader began.
  std::chrono::steady_clock::time_point started;
  wall_time started_wall;

  /// The last quota_barrier that the allocator was sent.
  uint64_t barrier = 0;

  /// A change of the maintenance schedule is proposed and not yet applied.
  bool schedule_changes = false;

  /// The tasks that have ended under this leader.
  task_counts ended_tasks = {};

  /// Those of them that were killed for exceeding their memory.
  uint64_t memory_kills = 0;

  /// How many tasks this leader has begun to kill, by KillCause::Kind.
  std::array<uint64_t, session::KillCause::Kind_ARRAYSIZE> kills = {};

  /// The sessions that watch the cluster, and the ids of their requests.
  std::map<session_number, uint64_t> watchers = {};

  /// The inverse offers of the maintenance schedule, and their answers.
  std::map<std::pair<agent_id, framework_id>, session::InverseOfferAnswer>
    inverse_offers = {};

  /// Of the open sessions of a secure master.
  std::map<session_number, principal_ptr> principals = {};

  /// How the open sessions of schedulers have introduced themselves.
  std::map<session_number, std::string> scheduler_software = {};

  /// The latest SchedulerToMaster.runtime of those that send one.
  struct scheduler_runtime {
    std::string bytes;
    std::chrono::steady_clock::time_point received;
  };
  std::map<session_number, scheduler_runtime> scheduler_runtimes = {};

  /// Of the open sessions of agents and schedulers. Offers, launches and
  /// updates are counted, and wait while their session is full.
  std::map<session_number, send_backlog> sending = {};

  freed_port_table freed_ports = {};

  disk_quota_table disk_quota = {};

  rotation_book rotation = {};

  master_counters counters = {};

  /// Null in the view of a master that does not lead.
  std::shared_ptr<transfer_handler> transfers = {};

  /// The volumes that backups need for themselves.
  std::map<agent_id, resources> stopped_volumes = {};

  demand_registry demands = {};
  /// HOST:PORT of all masters, for join tokens and invitations.
  std::vector<std::string> master_addresses = {};

  /// Null in the view of a master that does not lead. A pointer keeps the
  /// network's messages out of this header.
  std::shared_ptr<network::network_handler> network = {};

  /// Likewise.
  std::shared_ptr<external::external_handler> external = {};

  bool is_full(session_number session) const {
    auto found = sending.find(session);
    return found != sending.end() && found->second.is_full();
  }

  /// Whether an agent may still bring back a framework that a restore has lost.
  bool may_recover_frameworks() const {
    return own_epoch.generation > 1 && now < started + settings.restore_wait;
  }

  principal_ptr principal_of(session_number session) const {
    if (!settings.authority)
      return nullptr;
    auto found = principals.find(session);
    // A session that has ended is anonymous.
    return found != principals.end() ? found->second
                                     : std::make_shared<session::Principal>();
  }

  /// Audits `reason` if it is a refusal of access.
  void audit_refusal(session_number session, std::string_view action,
                     std::string_view target, const status& reason) {
    if (auto who = principal_of(session); who && is_access_refusal(reason))
      out.refusals.push_back(
        make_audit_record(*who, action, target, who->role(), reason));
  }
};

} // namespace agora
