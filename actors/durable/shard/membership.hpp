// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include "agora/session/masters.pb.h"
#include "agora/shards/caller.pb.h"

#include <optional>

// A shard's leader keeps its members itself: each one that starts asks to join.
// So a wiped disk and a replaced machine are the same case as the founding.

namespace agora::shards {

/// The next change of the log's members for one that wants to join.
/// @param members As the leader sees them.
/// @returns nothing if it votes and has caught up; errc::conflict if it has to
///          ask again.
result<std::optional<session::ChangeMasters>>
plan_join(const Join& join, const session::MasterList& members);

/// Nothing unless this member leads, and another one can.
std::optional<session::ChangeMasters>
plan_handover(const session::MasterList& members);

void describe_members(const session::MasterList& members, MemberStatus& into);

} // namespace agora::shards
