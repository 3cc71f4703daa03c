// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/replication/snapshot_pace.hpp"
#include "actors/session/session_machine.hpp"
#include "runtime/base/result.hpp"
#include "runtime/messaging/address.hpp"
#include "runtime/messaging/tcp_link_actor.hpp"
#include "storage/consensus/log_entry.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace agora {

/// How a member of a log is run.
struct replica_options {
  /// What people call it.
  uint32_t number = 1;
  /// Where the others reach it.
  node_address address;
  /// Nobody has said so: if the log names an address, that counts.
  bool address_is_guess = false;
  /// The others, before the log says who they are.
  std::vector<numbered_address> peers;
  /// Drawn anew at each start, so that others notice two processes with the
  /// same data directory; 0: they do not.
  uint64_t process = 0;
  /// Founds a cluster of this member and its peers, if none of them belongs to
  /// one, and none with a lower number wants to found it, too.
  bool bootstrap = false;
  /// The members are masters, so the log advises the commands that change
  /// those. Any other owner changes and reports its members itself.
  bool is_master = true;
  /// Names a cluster that is founded; must be different each time.
  std::function<std::string()> new_cluster_id;
  /// The newest version of entries that the owner understands.
  uint32_t entry_version = 0;
  /// For the peers' messages to people.
  std::string software;
  /// HOST:PORT of this node's HTTP API, for the peers' redirects.
  std::string http_address;
  /// For `agora doctor`; both or neither may be null. The first makes the
  /// request that peers get each second. The second takes a request or a report
  /// from the peer with that number, and returns the answer, if there is one.
  std::function<std::string()> report_request = {};
  std::function<std::string(uint32_t, const std::string&)> take_report = {};
  /// How this node dials; null if it has no peers.
  link_actor link;
  /// Of the pauses between its attempts to dial; unset: by chance.
  std::optional<uint64_t> scatter_seed;
  /// For sessions that it dials.
  session_limits sessions = replica_session_limits();
  /// The length of the consensus machine's ticks.
  std::chrono::milliseconds tick{10};
  snapshot_pace snapshots;
  /// A snapshot is given up if the receiver takes nothing for this long.
  std::chrono::milliseconds snapshot_patience{30'000};
  /// Entries handed out to the owner, and not applied yet.
  uint64_t handed_out_entries = 16'384;
  /// The same in bytes of payload; exceeded by one message at most.
  uint64_t handed_out_bytes = uint64_t{64} << 20;
  /// For a change of the members to be done.
  std::chrono::milliseconds change_timeout{8'000};
  /// For what was applied to reach the stored state, before a backup of it
  /// begins.
  std::chrono::milliseconds backup_patience{4'000};
  /// Sees what is handed to the owner, before the owner does; for tests. May be
  /// unset.
  std::function<void(const std::vector<entry_ptr>&)> on_committed;
  /// The process has to end: the disk failed, or this directory cannot be used
  /// here. From any thread.
  std::function<void(const status&)> on_failure;

  /// Members hear from each other ten times a second: silence is noticed soon.
  static session_limits replica_session_limits() {
    session_limits limits;
    limits.ping_interval = std::chrono::milliseconds{1'000};
    limits.silence_timeout = std::chrono::milliseconds{5'000};
    // More than a leader has on its way to one member.
    limits.window_bytes = size_t{16} << 20;
    return limits;
  }
};

} // namespace agora
