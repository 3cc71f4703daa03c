// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/security/certificate_keeper.hpp"
#include "actors/security/key_follower.hpp"
#include "actors/security/master_link.hpp"
#include "runtime/workers/owned_actor.hpp"

namespace agora {

class cluster_authority;

/// What a secure node has: its guard, its link to the masters, and the actor of
/// spawn_security(). It must end before the actor system does.
class node_security {
public:
  /// @param options Without the TLS context. A missing checker asks the
  /// masters.
  /// @param each_second May block, and may be empty.
  node_security(caf::actor_system& system, certificate_keeper keeper,
                std::shared_ptr<master_link> masters, guard_options options,
                key_follower keys = {}, std::function<void()> each_second = {});

  const guard_ptr& guard() const {
    return guard_;
  }

  const std::shared_ptr<master_link>& masters() const {
    return masters_;
  }

  /// Of a master.
  std::shared_ptr<cluster_authority> authority;
  /// Of an agent.
  std::string executor_key;

private:
  std::shared_ptr<master_link> masters_;
  guard_ptr guard_;
  owned_actor actor_;
};

/// Null without security.
using security_ptr = std::shared_ptr<node_security>;

inline guard_ptr guard_of(const security_ptr& security) {
  return security ? security->guard() : nullptr;
}

/// Checks tokens at the leader. It fails with errc::unreachable once the link
/// has ended.
credential_checker remote_checker(const std::shared_ptr<master_link>& masters);

/// Renews at the masters.
certificate_keeper::issuer
remote_issuer(const std::shared_ptr<master_link>& masters);

} // namespace agora
