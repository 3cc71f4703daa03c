// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/durable/interfaces.hpp"
#include "actors/durable/shard/shard_machine.hpp"
#include "runtime/base/wakeup_timer.hpp"
#include "runtime/base/wall_clock.hpp"

#include <caf/typed_event_based_actor.hpp>

namespace agora::shards {

struct keeper_options {
  shard_settings settings;
  /// See Standing.
  std::vector<std::string> layout;
  /// What this member asks of the leader until it is ready.
  Join join;
  schema_ptr schema;
  /// Only for reading. The log replica writes.
  std::shared_ptr<const log_storage> storage;
  worker_actor worker;
  wall_clock wall;
  /// The process has to end. From any thread.
  std::function<void(const status&)> on_failure;
};

struct keeper_state {
  static inline const char* name = "keeper";

  using time_point = std::chrono::steady_clock::time_point;

  struct caller_session {
    session_actor session;
    /// It has the members' certificate, and not only the callers' token.
    bool is_member = false;
  };

  struct open_backup {
    uint64_t id = 0;
    frozen_state state;
    time_point expires_at;
  };

  keeper_options options;
  keeper_companions beside;
  std::map<session_number, caller_session> callers;
  /// The term in which the log has said that this member leads, or 0.
  uint64_t term = 0;
  /// Null until the store has all entries of earlier terms.
  std::unique_ptr<shard_machine> leader;
  uint64_t last_batch = 0;
  std::optional<open_backup> backup;
  /// It has voted, and caught up, since its start.
  bool is_ready = false;
  std::optional<time_point> joins_at;
  time_point refreshes_at;
  wakeup_timer timer;
  bool is_flush_due = false;
};

using keeper_ptr = keeper_actor::stateful_pointer<keeper_state>;

keeper_actor::behavior_type keeper(keeper_ptr self, keeper_options options);

// For the keeper's two source files.

/// For the log replica, which answers within seconds.
inline constexpr std::chrono::seconds log_timeout{30};

void schedule_flush(keeper_ptr self);

void send_replies(keeper_ptr self, std::vector<addressed_reply> replies);

/// Answers `join`, `freeze` or `read_part`.
void answer_with_log(keeper_ptr self, session_number from,
                     const Request& request);

caf::result<MemberStatus> report_status(keeper_ptr self);

caf::result<caf::ok_atom> give_up_leading(keeper_ptr self);

} // namespace agora::shards
