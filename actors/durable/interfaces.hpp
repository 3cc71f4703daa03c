// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/interfaces.hpp"

#include "agora/shards/caller.pb.h"
#include "agora/shards/worker.pb.h"

#include <functional>

// The typed handles of a member's actors.

namespace agora::shards {

/// A request, with what takes its answer. That runs once, in the caller actor.
struct asked {
  Request request;
  std::function<void(Answer)> done;
};

/// The leader is to give its place to another member.
struct hand_over {};

struct get_member_status {};

struct await_idle {};

/// The caller's answer to the keeper's Delivery or Join.
struct peer_answer {
  /// In which the Delivery was sent; 0 for a Join.
  uint64_t term = 0;
  uint32_t shard = 0;
  Answer answer;
};

struct keeper_companions;

} // namespace agora::shards

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::shards::asked)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::shards::hand_over)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::shards::get_member_status)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::shards::await_idle)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::shards::peer_answer)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(agora::shards::keeper_companions)

namespace agora::shards {

/// CALLER: brings requests to the leaders of the shards, and repeats them
/// through failovers. Its own failures are errc::limit_reached, after which
/// nothing was done, and errc::timeout, after which that is unknown.
using caller_actor = dialing_owner<Replies>::extend<
  // From HTTP, from the keeper and from commands.
  caf::reacts_to<asked>,
  // From typed handles.
  caf::replies_to<Request>::with<Answer>,
  // From SIGTERM, once. Refuses new `asked`, and replies when none is open.
  caf::replies_to<await_idle>::with<caf::ok_atom>,
  // INTERNAL: requests may be overdue.
  caf::reacts_to<caf::tick_atom>,
  // INTERNAL: send what has gathered.
  caf::reacts_to<caf::flush_atom>>;

using outcome_receiver = caf::typed_actor<caf::reacts_to<Outcomes>>;

/// WORKER: has handlers run, and survives them.
using worker_actor = caf::typed_actor<
  // From the keeper. The last Outcomes have `is_last` or a failure.
  caf::reacts_to<Batch, outcome_receiver>>;

/// The actors beside a keeper. They refer to it, so they come to it later.
struct keeper_companions {
  log_replica_actor log;
  caller_actor caller;
};

/// KEEPER: applies a shard's log, and runs its actors while it leads.
using keeper_actor = session_owner<Requests>::
  extend_with<log_owner_actor, outcome_receiver>::extend<
    // INTERNAL, first of all.
    caf::reacts_to<keeper_companions>,
    // From the caller actor.
    caf::reacts_to<peer_answer>,
    // From the status port. Never fails.
    caf::replies_to<get_member_status>::with<MemberStatus>,
    // From SIGTERM. Replies once another member leads, or none can.
    caf::replies_to<hand_over>::with<caf::ok_atom>,
    // INTERNAL: something is due.
    caf::reacts_to<caf::tick_atom>,
    // INTERNAL: act on what has gathered.
    caf::reacts_to<caf::flush_atom>>;

} // namespace agora::shards
