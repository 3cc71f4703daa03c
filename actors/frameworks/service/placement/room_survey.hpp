// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/placement/constraint_matcher.hpp"

#include <map>
#include <optional>
#include <string>

namespace agora::service {

/// The agents that have room for a service, beyond one batch of offers. A role
/// with a quota is offered one agent at a time, and a large cluster comes in
/// many batches. Before a second instance goes to the same place, offers are
/// therefore declined for a moment, which brings those of the other agents.
///
///     exploring --no new agent for 250 ms--> choosing
///     choosing --a better agent is not offered for 1 s--> it is forgotten
class room_survey {
public:
  void note_room(const v1::Offer& offer, timestamp now);

  void note_no_room(const v1::Offer& offer) {
    rooms_.erase(offer.agent_id().value());
  }

  /// Whether to decline the best offer at hand, which has this crowding.
  bool expects_better(const crowding& best,
                      const constraint_matcher& constraints, timestamp now);

  /// When to ask for offers again after that.
  timestamp deadline() const {
    return deadline_;
  }

  size_t size() const {
    return rooms_.size();
  }

private:
  /// By agent id, as offers without resources.
  std::map<std::string, v1::Offer> rooms_;
  bool is_exploring_ = true;
  /// 0 while nothing is waited for.
  timestamp deadline_ = 0;
};

} // namespace agora::service
