// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/interfaces.hpp"
#include "actors/replication/founding.hpp"
#include "actors/replication/member_change.hpp"
#include "actors/replication/open_backups.hpp"
#include "actors/replication/peer_sessions.hpp"
#include "actors/replication/replica_options.hpp"
#include "actors/replication/session_reports.hpp"
#include "actors/replication/snapshot_receiver.hpp"
#include "actors/replication/snapshot_sender.hpp"
#include "storage/log/replicated_log.hpp"

#include <caf/typed_event_based_actor.hpp>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace agora {

struct log_replica_state {
  static inline const char* name = "log-replica";

  using read_promise = caf::typed_response_promise<uint64_t>;

  replica_options options;
  /// Shared with the owner while that loads a state.
  std::shared_ptr<replicated_log> log;
  log_owner_actor owner;
  /// Whether a wake-up is on its way: whoever writes the store may call for
  /// each group commit, and one message is enough.
  std::shared_ptr<std::atomic<bool>> awake;
  /// Until the cluster is founded, nothing is written or answered.
  std::optional<founding> to_found;

  peer_sessions peers;
  session_reports reports;
  /// Addresses that could not be reached: it is said once of each.
  std::set<std::string> unreached;
  /// Keeps a session to one address open.
  struct dialed_address {
    connector_actor connector;
    /// The last one that it has opened, which may be over; 0 for none.
    std::shared_ptr<std::atomic<session_number>> newest;
  };
  /// By address.
  std::map<std::string, dialed_address> dialed;
  /// These members are dialed. Not told by the entry's index: another leader
  /// may replace the entry.
  std::optional<configuration> followed_members;
  /// Where masters are as this node was told at its start, by their numbers;
  /// its own address, too.
  std::map<uint32_t, std::string> told_addresses;

  std::map<member_uid, snapshot_sender> sending;
  uint64_t next_transfer = 0;
  snapshot_receiver receiving;

  /// What the owner was told last.
  std::optional<log_leadership> told;
  /// By the number that the machine knows them by.
  std::map<uint64_t, read_promise> reads;
  /// Permitted at an index that is not handed out yet.
  std::multimap<uint64_t, read_promise> permitted;
  uint64_t last_read = 0;
  std::optional<member_change> change;

  /// Asks for a backup, whose first part comes when the stored state has taken
  /// in this entry.
  struct awaited_backup {
    uint64_t index = 0;
    /// Gets an error if the deadline has passed.
    std::function<void(status)> answer;
    std::chrono::steady_clock::time_point deadline;
  };
  std::vector<awaited_backup> awaited_backups;
  /// Refer to the log, and so end before it.
  open_backups backups;

  /// Since when entries wait for others.
  std::optional<std::chrono::steady_clock::time_point> gathers_since;
  /// When a wake-up comes that looks whether they still do.
  std::chrono::steady_clock::time_point gathering_checked;

  /// Whether a tick is on its way.
  bool ticking = false;
  std::chrono::steady_clock::time_point ticked_at;
  /// Whether a tick was not followed by flow() yet.
  bool ticked = false;
  std::chrono::steady_clock::time_point reports_asked_at;
  /// Why a peer was refused last.
  std::string refusal;
  /// Members whose divergence was logged.
  std::set<member_uid> diverged;
};

using log_replica_ptr = log_replica_actor::stateful_pointer<log_replica_state>;

/// LOG REPLICA: one member of one replicated log: carries what the machine
/// wants said to its peers, hands what is committed to its owner, and says who
/// leads.
/// @param log Opened, and nothing else done with it.
/// @param owner Applies what is committed.
log_replica_actor::behavior_type
log_replica(log_replica_ptr self, replica_options options,
            std::shared_ptr<replicated_log> log, log_owner_actor owner);

/// Whether a member can be run with `options`, on the directory that it has.
/// @returns errc::invalid_config: it is another member's directory, or
///          there are other members and check_one_of_several() fails.
status check_replica(const replica_options& options, const replicated_log& log);

} // namespace agora
