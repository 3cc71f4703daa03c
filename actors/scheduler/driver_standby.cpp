// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler/driver_machine.hpp"

// What the driver machine does for a framework with a key.

namespace agora {

void driver_machine::role_given(const session::KeyRole& role) {
  if (ended_ || phase_ != phase::subscribing)
    return;
  if (role.active()) {
    granted_ = scheduler_role::kind::active;
    return;
  }
  granted_ = scheduler_role::kind::standby;
  new_role_ = {granted_, role.holder()};
  subscribe_deadline_.reset();
  // The active scheduler may give their ids to new tasks and executors.
  recent_.take({});
  if (teardown_deadline_)
    end({});
}

bool driver_machine::end_if_restored(const v1::MasterInfo& master) {
  // Masters of every version name themselves GENERATION.TERM.
  auto present = master.id().substr(0, master.id().find('.'));
  if (std::exchange(generation_, present) != present && was_subscribed_
      && options_.ends_at_restore)
    end(fail(errc::stale_epoch, "the cluster was restored from a backup"));
  return ended_;
}

void driver_machine::beat(time_point now) {
  if (!next_heartbeat_ || now < *next_heartbeat_)
    return;
  next_heartbeat_ = now + options_.limits.heartbeat_interval;
  heartbeat_due_ = true;
  if (now - master_heard_ < options_.limits.heartbeat_timeout)
    return;
  close_ = fail(errc::timeout, "the master does not answer heartbeats");
  new_role_.emplace();
}

} // namespace agora
