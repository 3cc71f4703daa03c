// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/mesos_api/master/master_reader.hpp"
#include "runtime/workers/owned_actor.hpp"
#include "runtime/zookeeper/leader_publisher.hpp"

namespace agora::mesos {

/// Owns the actor that has this master published in ZooKeeper for as long as it
/// leads, and that logs the outcome.
class leader_announcer {
public:
  leader_announcer(const master_handles& node,
                   std::shared_ptr<leader_publisher> publisher,
                   v1::MasterInfo info);

  /// Thread-safe.
  publication_state state() const {
    return publisher_->state();
  }

private:
  std::shared_ptr<leader_publisher> publisher_;
  owned_actor actor_;
};

} // namespace agora::mesos
