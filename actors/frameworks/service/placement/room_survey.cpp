// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/placement/room_survey.hpp"

#include <algorithm>

namespace agora::service {

namespace {

constexpr size_t surveyed_agents_limit = 256;
constexpr timestamp exploration_pause = 250;
constexpr timestamp better_offer_timeout = 1'000;

} // namespace

void room_survey::note_room(const v1::Offer& offer, timestamp now) {
  const auto& agent = offer.agent_id().value();
  if (rooms_.size() >= surveyed_agents_limit || rooms_.contains(agent))
    return;
  auto& place = rooms_[agent];
  *place.mutable_agent_id() = offer.agent_id();
  place.set_hostname(offer.hostname());
  *place.mutable_attributes() = offer.attributes();
  *place.mutable_domain() = offer.domain();
  if (is_exploring_)
    deadline_ = now + exploration_pause;
}

bool room_survey::expects_better(const crowding& best,
                                 const constraint_matcher& constraints,
                                 timestamp now) {
  if (is_exploring_ && now < deadline_)
    return true;
  if (std::exchange(is_exploring_, false) || deadline_ == 0)
    deadline_ = now + better_offer_timeout;
  auto is_better = [&](const auto& entry) {
    return constraints.crowding_at(entry.second) < best
           && constraints.first_violated(entry.second) < 0;
  };
  if (now >= deadline_)
    std::erase_if(rooms_, is_better);
  if (std::ranges::any_of(rooms_, is_better))
    return true;
  deadline_ = 0;
  return false;
}

} // namespace agora::service
