// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/local_messages.hpp"

#include "agora/session/scheduler.pb.h"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

namespace agora::load {

/// Requests that wait to be proposed, and those that are proposed and not
/// committed, each: more are refused.
inline constexpr size_t waiting_requests_limit = 65'536;

/// What a member of a measured log decides: a machine of registers, which holds
/// for each key the last value that was stored, and answers when that is
/// committed and applied. As little as a state machine can be, so that what is
/// measured is the log. Its state is in the log's store only.
class register_desk {
public:
  /// This member leads in `term`, and has applied everything from before.
  void lead(uint64_t term);

  /// It does not lead any more: what was asked is forgotten, and its sessions
  /// have to end.
  void follow();

  bool leads() const noexcept {
    return term_ != 0;
  }

  /// Takes the requests of a body; those that cannot be done are answered at
  /// once.
  void take(session_number from, session::SchedulerToMaster& body);

  /// Nobody waits for what was asked in this session.
  void forget(session_number session);

  /// What to propose next, unless a proposal is still with the log.
  std::optional<log_proposal> next_proposal();

  /// The log has taken the last proposal.
  void proposed();

  /// The log has no room for the last proposal: it comes again.
  void postponed();

  /// Adds what an entry changes to `changes`.
  /// @returns errc::store_corrupt: the entry cannot be read.
  status apply(const log_entry& entry, write_batch& changes);

  /// Takes out what there is to say.
  std::map<session_number, session::MasterToScheduler> take_answers();

private:
  struct origin {
    session_number session = 0;
    uint64_t id = 0;
  };

  struct waiting_request {
    origin from;
    std::string payload;
  };

  /// 0: it does not lead.
  uint64_t term_ = 0;
  std::deque<waiting_request> waiting_;
  /// How many of the waiting ones are with the log; 0: none.
  size_t proposing_ = 0;
  /// In the order of their entries.
  std::deque<origin> uncommitted_;
  std::map<session_number, session::MasterToScheduler> answers_;
};

} // namespace agora::load
