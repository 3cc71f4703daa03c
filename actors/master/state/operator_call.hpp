// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/state/master_context.hpp"
#include "storage/cluster/rules/cluster_rules.hpp"

namespace agora {

/// An operator's request, as the handler that its row in the operator table
/// names gets it. A handler returns the reason if it refuses the request.
/// Otherwise it has answered, or has arranged for exactly one later answer.
struct operator_call {
  master_context& context;
  session_number session;
  const session::ToolRequest& request;

  /// Adds the response; call it once.
  session::ToolResponse& answer() const {
    return context.out.to_tool(session, request.id());
  }

  /// For the proposal whose application answers the request.
  proposed_for_tool why() const {
    return {session, request.id()};
  }

  /// Empty if the cluster is not secure.
  std::string requester() const {
    auto who = context.principal_of(session);
    return who ? who->name() : std::string{};
  }

  /// Succeeds if the settings have an authority, and the log has its key.
  status check_secure() const {
    if (!context.settings.authority)
      return fail(errc::invalid_argument, "this master runs without --secure");
    if (context.state.access().find(access_keys::key) == nullptr)
      return fail(errc::conflict,
                  "the cluster's key is not logged yet; try again");
    return {};
  }

  /// For an entry that copies the request. It drops the fields of newer tools,
  /// and refuses what the log could not hold.
  status prepare(cluster::Entry& entry) const {
    entry.DiscardUnknownFields();
    if (entry.ByteSizeLong() > description_bytes_limit)
      return fail(errc::too_large, "the request is larger than 1 MiB");
    return {};
  }
};

} // namespace agora
