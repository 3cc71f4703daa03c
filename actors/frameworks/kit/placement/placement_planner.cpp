// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/placement/placement_planner.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace agora::kit {

void placement_plan::apply(std::vector<open_offer>& offers) {
  for (auto& [index, left] : std::exchange(balances, {}))
    offers.at(index).balance = std::move(left);
}

placement_plan placement_planner::plan(size_t count, std::mt19937_64& random) {
  placement_plan made;
  while (made.placements.size() < count && request_.count > 0) {
    auto index = choose(made);
    if (!index) {
      made.refusals = refusals(made);
      if (request_.kind.is_gang) {
        made.placements.clear();
        made.balances.clear();
      }
      break;
    }
    made.is_deferred
      = !offers_[*index].offer->has_demand() && should_defer(made);
    if (made.is_deferred)
      break;
    auto id = request_.new_id();
    const auto& open = offers_[*index];
    auto& left = made.balances.try_emplace(*index, open.balance).first->second;
    made.placements.push_back({std::move(id), *index, count_at(*open.offer),
                               left.take(request_.needs, random)});
    for (const auto& name : request_.needs.shared_volumes)
      made.placements.back().given.amount += open.shared_volume(name);
  }
  return made;
}

std::vector<refusal>
placement_planner::refusals(const placement_plan& plan) const {
  std::vector<refusal> all;
  for (size_t i = 0; i < offers_.size(); ++i) {
    if (!wants(*offers_[i].offer))
      continue;
    auto violated = request_.constraints.first_violated(*offers_[i].offer);
    auto reasons = balance_of(i, plan).missing(request_.needs);
    reasons[static_cast<size_t>(shortage::constraint)]
      = violated >= 0 || !offers_[i].has_shared_volumes(request_.needs)
        || !request_.features.unmet_by(offers_[i].offer->features()).empty();
    all.push_back({i, reasons, violated});
  }
  return all;
}

task_place placement_planner::count_at(const v1::Offer& offer) {
  auto place = request_.constraints.place_of(offer);
  request_.constraints.add_peer(place);
  if (request_.only_agents)
    request_.only_agents->erase(place.agent);
  if (request_.occupied_agents)
    request_.occupied_agents->insert(place.agent);
  --request_.count;
  return place;
}

bool placement_planner::wants(const v1::Offer& offer) const {
  const auto& agent = offer.agent_id().value();
  auto is_meant = offer.has_demand()
                    ? offer.demand() == request_.demand
                    : !request_.kind.needs_demand() && !offer.borrowed();
  return is_meant && offer.allocation_info().role() == request_.role
         && !request_.ignored_agents.contains(agent)
         && (!request_.only_agents || request_.only_agents->contains(agent));
}

const offer_balance&
placement_planner::balance_of(size_t offer, const placement_plan& plan) const {
  auto found = plan.balances.find(offer);
  return found != plan.balances.end() ? found->second : offers_[offer].balance;
}

bool placement_planner::fits(size_t offer, const placement_plan& plan) const {
  const auto& open = offers_[offer];
  const auto& occupied = request_.occupied_agents;
  return open.has_room_for(request_.needs)
         && open.has_shared_volumes(request_.needs)
         && !(occupied && occupied->contains(open.offer->agent_id().value()))
         && balance_of(offer, plan).missing(request_.needs).none()
         && request_.features.unmet_by(open.offer->features()).empty();
}

std::array<int64_t, 3>
placement_planner::slack_of(size_t offer, const placement_plan& plan) const {
  if (!request_.is_packed)
    return {};
  auto [cpus, mem, disk, gpus]
    = balance_of(offer, plan).scalars(request_.needs);
  return {gpus, cpus, mem};
}

std::optional<size_t> placement_planner::choose(const placement_plan& plan) {
  for (size_t i = 0; !request_.preferred_agents.empty() && i < offers_.size();
       ++i)
    if (const auto& offer = *offers_[i].offer;
        wants(offer)
        && request_.preferred_agents.erase(offer.agent_id().value()) > 0
        && !request_.avoided_agents.contains(offer.agent_id().value())
        && request_.constraints.first_violated(offer) < 0 && fits(i, plan))
      return i;
  std::optional<size_t> best;
  crowding least;
  std::array<int64_t, 3> least_slack{};
  for (size_t tried = 0; tried < offers_.size(); ++tried) {
    auto index = request_.next_offer++ % offers_.size();
    const auto& offer = *offers_[index].offer;
    if (!wants(offer) || unfit_.contains(index)
        || request_.avoided_agents.contains(offer.agent_id().value()))
      continue;
    auto here = request_.constraints.crowding_at(offer);
    if (request_.is_packed)
      here = {here.in_groups};
    auto slack = slack_of(index, plan);
    if ((best && std::tie(here, slack) >= std::tie(least, least_slack))
        || request_.constraints.first_violated(offer) >= 0)
      continue;
    if (!fits(index, plan)) {
      unfit_.insert(index);
      survey_.note_no_room(offer);
      continue;
    }
    best = index;
    least = here;
    least_slack = slack;
    // When packing, only the last choice can have less slack than it had.
    if (least <= least_ && slack <= least_slack_)
      break;
  }
  if (!best && !std::exchange(request_.avoided_agents, {}).empty())
    return choose(plan);
  least_ = least;
  least_slack_ = least_slack;
  if (best && request_.is_packed)
    request_.next_offer = *best;
  return best;
}

bool placement_planner::should_defer(const placement_plan& plan) {
  // The master sends at most so many offers in one event.
  constexpr size_t full_batch = 32;
  // The role "*" has no quota, so a small batch has all agents that are free.
  auto may_be_partial = request_.role != "*" || offers_.size() >= full_batch;
  if (!request_.may_defer || request_.only_agents || least_ == crowding{}
      || (!may_be_partial && least_.in_groups == crowding{}.in_groups))
    return false;
  if (!std::exchange(has_surveyed_, true))
    for (size_t i = 0; i < offers_.size(); ++i)
      if (wants(*offers_[i].offer) && !unfit_.contains(i) && fits(i, plan))
        survey_.note_room(*offers_[i].offer, now_);
  if (credit_ == 0) {
    if (survey_.expects_better(least_, request_.constraints, now_))
      return true;
    // An agent's even share goes at once, or each task would take a round.
    credit_ = std::max<size_t>(
      request_.count / std::max<size_t>(survey_.size(), 1), 1);
  }
  --credit_;
  return false;
}

} // namespace agora::kit
