// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/state/agent_book.hpp"
#include "storage/cluster/cluster_state.hpp"

#include "agora/session/agent.pb.h"

#include <chrono>
#include <map>
#include <optional>
#include <vector>

namespace agora {

/// Holds tenants to their disk quota where the allocator cannot: it adds up the
/// disk that agents report as used without a request. Only the leader has it.
/// It never deletes a retained volume: new volumes are refused instead.
class disk_quota_table {
public:
  using uses_by_agent = std::map<agent_id, session::UnrequestedDisk>;
  using bytes_by_role = std::map<std::string, uint64_t, std::less<>>;

  /// Replaces the agent's last report.
  /// @pre The agent is attached.
  /// @returns what agents must reclaim, so that every role is within its limit.
  uses_by_agent take(const cluster_state& state, const agent_book& agents,
                     const agent_id& agent, session::UnrequestedDisk report,
                     std::chrono::steady_clock::time_point now);

  /// Begins a term with the retained volumes that the log has.
  void load(const cluster_state& state);

  /// The entry to propose if the agent's retained volumes have changed.
  std::optional<cluster::Entry> take_entry(const cluster_state& state,
                                           const agent_id& agent);

  /// What counts against quota, each role with those below it.
  bytes_by_role sums(const cluster_state& state) const;

  /// Fails if `limits` lower the role's disk so far that something reported
  /// would not fit.
  status check_limits(const cluster_state& state, const std::string& role,
                      const quota_limits& limits) const;

  struct retained_volume {
    const agent_record* agent;
    const session::UnrequestedDisk::Use* use;
  };

  /// Those in `role` and below it, oldest first, whether or not a quota counts
  /// them. They stay until their agent reports otherwise or is gone.
  std::vector<retained_volume> retained(const cluster_state& state,
                                        std::string_view role) const;

  /// Whether an agent may retain more volumes than it could report.
  bool has_cut_report() const;

  /// Forgets these volumes if the agent has not reported in this session. An
  /// agent of 0.24 that measures no disks never reports that they are gone.
  void note_purge(const agent_id& agent, session_number session,
                  const session::UnrequestedDisk& purged);

  struct volume_request {
    agent_id agent;
    std::string role;
    /// The ids of a RESTORE; empty for a CREATE.
    std::vector<std::string> restored;
    /// Disk that the same call has taken before, in thousandths of a MiB.
    int64_t taken_milli = 0;
  };

  /// Fails if retained volumes leave no room for new ones. Otherwise a tenant
  /// could fill a disk by deleting one volume after another.
  status check_volumes(const cluster_state& state,
                       const volume_request& wanted) const;

  /// Containers and sandboxes that this leader has reclaimed.
  uint64_t reclaimed() const {
    return reclaimed_;
  }

private:
  uses_by_agent reclaim(const cluster_state& state);

  struct agent_report {
    session_number number = 0;
    session::UnrequestedDisk disk;
  };

  std::map<agent_id, agent_report> reports_;
  /// The retained volumes that the log has or will have, serialized.
  std::map<agent_id, std::string> logged_;
  /// The room that the last review gave each container, in thousandths of a
  /// MiB.
  std::map<std::pair<agent_id, std::string>, int64_t> granted_;
  std::chrono::steady_clock::time_point next_review_;
  uint64_t reclaimed_ = 0;
};

} // namespace agora
