// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/client/tool_session_actor.hpp"
#include "runtime/security/client_credentials.hpp"

#include <caf/actor.hpp>

namespace agora {

/// What an actor needs of a master_link. As there, a refusal is a response.
using masters_actor = caf::typed_actor<
  caf::replies_to<session::ToolRequest>::with<session::ToolResponse>>;

/// A node's own requests to the masters. Thread-safe. It connects when it is
/// first asked.
class master_link {
public:
  using callback = std::function<void(result<session::ToolResponse>)>;

  master_link(caf::actor_system& system, std::vector<node_address> masters,
              const credentials_ptr& credentials);
  master_link(const master_link&) = delete;
  master_link& operator=(const master_link&) = delete;
  ~master_link();

  /// Calls `done` on an actor's thread, unless this object ends first. A
  /// master's refusal is a response; an error says that none has answered.
  void ask(session::ToolRequest request, callback done) const;

  /// It fails all requests once this object has ended.
  masters_actor actor() const {
    return caf::actor_cast<masters_actor>(relay_);
  }

  /// Blocks, and asks again while no master answers, for ten minutes or until
  /// the process is told to end. A refusal is an error.
  result<session::ToolResponse>
  await(const session::ToolRequest& request) const;

private:
  caf::actor relay_;
};

} // namespace agora
