// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora/client/cluster_client.hpp"

namespace agora {

struct tool_settings;

/// A POST to one of the routes of docs/reference/planning-api.md.
struct planning_call {
  /// After /agora/v1/.
  std::string route;
  const google::protobuf::Message& request;
  /// Whether a repeat could do it twice.
  bool is_change = false;
};

/// Has the leader decide, so that the tool's release does not matter. Only its
/// answer and its errc::conflict are final, and errc::timeout for a change.
/// @returns false if the caller must plan with actors/planning itself: the
///          leader has no HTTP port, is at a limit, or has refused a field,
///          which the tool then names by its flag.
result<bool> plan_at_leader(const tool_settings& tool, cluster_client& masters,
                            const planning_call& call,
                            google::protobuf::Message& answer);

/// The leader's answer, or else that of `plan_here`.
template <class Answer, class Planner>
result<Answer> planned(const tool_settings& tool, cluster_client& masters,
                       const planning_call& call, Planner plan_here) {
  Answer answer;
  auto is_planned = plan_at_leader(tool, masters, call, answer);
  if (!is_planned)
    return is_planned.error();
  return *is_planned ? result<Answer>{std::move(answer)} : plan_here();
}

} // namespace agora
