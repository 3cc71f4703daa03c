// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/mesos_api/node/node_client.hpp"

namespace agora::mesos {

/// NODE REQUEST: a session with its own node, for a single request.
using node_request_actor = peer_actor::extend<
  // Once. It ends with the answer, or after node_timeout.
  caf::replies_to<session::ToolRequest>::with<session::ToolResponse>>;

node_request_actor spawn_node_request(caf::actor_system& system,
                                      peer_owner<session::ToolRequests> node,
                                      principal_ptr who);

using node_answer = std::function<void(result<session::ToolResponse>)>;

// NOLINTBEGIN(*.NewDeleteLeaks): it misreads a captured std::function.
/// What node_client::ask is for a thread, for an actor: `then` runs in `self`,
/// once, with the answer, the node's error or errc::timeout.
/// @param who Null for what the node itself needs to know.
void ask_node(auto* self, const peer_owner<session::ToolRequests>& node,
              principal_ptr who, session::ToolRequest request,
              const node_answer& then) {
  self
    ->request(spawn_node_request(self->system(), node, std::move(who)),
              caf::infinite, std::move(request))
    .then(
      [then](session::ToolResponse& response) {
        if (response.has_error())
          then(error_of(response));
        else
          then(std::move(response));
      },
      [then](caf::error& reason) {
        then(std::move(reason));
      });
}
// NOLINTEND(*.NewDeleteLeaks)

} // namespace agora::mesos
