// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/session/tool.pb.h"

namespace agora {

/// What a tool's request needs before it is answered.
enum class tool_request_class {
  /// The leader's state, and the proof that it still leads; or, with
  /// may_be_old, what the master that is asked knows.
  read,
  /// What a proposal's commit proves: a change, or what nobody knows.
  change,
  /// The proof that the leader still leads: an agent is told something of which
  /// the log knows nothing.
  order,
  /// What this master's replica knows, or does with its own copy of the log:
  /// every master answers.
  members,
  /// The log itself changes, at the leader.
  change_members,
};

/// Inline: the admin tool tells its own requests apart by it, and has no master
/// linked.
inline tool_request_class class_of(const session::ToolRequest& request) {
  using wire = session::ToolRequest;
  switch (request.request_case()) {
    case wire::kGetStatus:
    case wire::kGetAgents:
    case wire::kGetFrameworks:
    case wire::kGetRoles:
    case wire::kGetOffers:
    case wire::kGetTasks:
    case wire::kGetOrphans:
    case wire::kExplainFramework:
    case wire::kGetFrameworkState:
      return tool_request_class::read;
    case wire::kGetMasters:
    case wire::kGetLogStatus:
    case wire::kGetLogEntries:
    case wire::kCompactLog:
    case wire::kReadBackup:
      return tool_request_class::members;
    case wire::kResolveOrphan:
      return request.resolve_orphan().decision() == session::ResolveOrphan::KILL
               ? tool_request_class::order
               : tool_request_class::change;
    case wire::kChangeMasters:
      return tool_request_class::change_members;
    default:
      return tool_request_class::change;
  }
}

} // namespace agora
