// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler/offer_memory.hpp"

#include "actors/scheduler/scheduler_calls.hpp"
#include "runtime/resources/resources_codec.hpp"

#include <algorithm>

namespace agora {

using v1::scheduler::Call;

std::vector<Call> offer_memory::offered(offers& news, time_point now) {
  std::vector<Call> calls;
  auto& list = *news.mutable_offers();
  auto unwanted = [&](const v1::Offer& offer) {
    auto found = refusals_.find(
      {offer.agent_id().value(), offer.allocation_info().role()});
    if (found == refusals_.end() || found->second.known || offer.has_demand())
      return false;
    auto& refusal = found->second;
    auto amount = resources_from_wire(offer.resources());
    if (now < refusal.end && (!amount || !refusal.amount.contains(*amount)))
      return false;
    --unknown_;
    if (now >= refusal.end) {
      refusals_.erase(found);
      return false;
    }
    refusal.known = true;
    calls.push_back(calls::decline(
      offer, std::chrono::ceil<std::chrono::milliseconds>(refusal.end - now)));
    return true;
  };
  if (unknown_ > 0)
    list.erase(std::remove_if(list.begin(), list.end(), unwanted), list.end());
  for (auto& offer : list)
    if (open_.size() < limit_)
      open_.emplace(id_of<offer_id>(offer.id()),
                    open_offer{offer.agent_id().value(),
                               offer.allocation_info().role(),
                               offer.resources()});
  return calls;
}

void offer_memory::declined(const decline& what, time_point now) {
  // Whoever refuses for years means for as long as it runs.
  constexpr std::chrono::duration<double> longest
    = std::chrono::hours{24 * 365};
  auto refuse = std::min(
    std::chrono::duration<double>{what.filters().refuse_seconds()}, longest);
  for (auto& id : what.offer_ids()) {
    auto offer = open_.extract(id_of<offer_id>(id));
    if (offer.empty() || !what.filters().has_refuse_seconds()
        || refuse < shortest_refusal || !has_room(now))
      continue;
    auto amount = resources_from_wire(offer.mapped().amount);
    if (!amount)
      continue;
    auto& kept = refusals_[{std::move(offer.mapped().agent),
                            std::move(offer.mapped().role)}];
    unknown_ -= kept.known ? 0 : 1;
    kept
      = {std::move(*amount),
         now + std::chrono::duration_cast<time_point::duration>(refuse), true};
  }
}

bool offer_memory::has_room(time_point now) {
  constexpr std::chrono::seconds between_clearings{10};
  if (refusals_.size() >= limit_ && now >= next_clearing_) {
    next_clearing_ = now + between_clearings;
    std::erase_if(refusals_, [&](auto& one) {
      auto over = one.second.end <= now;
      unknown_ -= over && !one.second.known ? 1 : 0;
      return over;
    });
  }
  return refusals_.size() < limit_;
}

void offer_memory::revived(const std::vector<std::string>& roles) {
  std::erase_if(refusals_, [&](auto& one) {
    auto ends
      = std::find(roles.begin(), roles.end(), one.first.second) != roles.end();
    unknown_ -= ends && !one.second.known ? 1 : 0;
    return ends;
  });
}

std::vector<offer_id> offer_memory::session_lost() {
  for (auto& [where, refusal] : refusals_)
    refusal.known = false;
  unknown_ = refusals_.size();
  std::vector<offer_id> voided;
  voided.reserve(open_.size());
  for (auto& [id, offer] : open_)
    voided.push_back(id);
  open_.clear();
  return voided;
}

} // namespace agora
