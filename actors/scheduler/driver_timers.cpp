// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler/driver_machine.hpp"

// What the driver machine does when time passes.

namespace agora {

void driver_machine::tick(time_point now) {
  if (ended_)
    return;
  if (teardown_deadline_ && now >= *teardown_deadline_)
    return end(fail(errc::timeout, "no master confirmed the TEARDOWN in time; "
                                   "the framework may still have tasks"));
  if (auto at = give_up_at(); leaderless_ && at && now >= *at)
    return end(fail(errc::not_leader, "masters are reached, but none leads: "
                                      "no quorum?"));
  if (subscribe_deadline_ && now >= *subscribe_deadline_) {
    subscribe_deadline_.reset();
    close_ = fail(errc::timeout, "the master did not answer SUBSCRIBE");
  }
  beat(now);
  if (phase_ == phase::subscribed && !teardown_deadline_)
    for (auto& call : watch_.take_calls(now))
      send(std::move(call));
}

std::optional<driver_machine::time_point> driver_machine::next_wakeup() const {
  std::optional<time_point> next;
  auto consider = [&next](const std::optional<time_point>& at) {
    if (at && (!next || *at < *next))
      next = at;
  };
  if (ended_)
    return next;
  consider(teardown_deadline_);
  consider(subscribe_deadline_);
  consider(next_heartbeat_);
  if (leaderless_)
    consider(give_up_at());
  if (!teardown_deadline_)
    consider(watch_.next_wakeup());
  return next;
}

} // namespace agora
