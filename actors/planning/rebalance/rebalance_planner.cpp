// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/planning/rebalance/rebalance_planner.hpp"

#include "actors/planning/agent_fit.hpp"
#include "runtime/resources/reservations.hpp"

#include <algorithm>

namespace agora {

namespace {

using drill::amount_of;

bool takes_instances(const session::AgentSummary& agent) {
  return agent.state() == "attached" && !agent.has_maintenance()
         && !agent.has_problem();
}

/// What an instance would take of `free`; nothing if it does not fit.
std::optional<resources> room_in(const resources& free, const resources& shape,
                                 const v1::Demand& demand) {
  auto is_accepted = [&](const resource_tag& tag) {
    const auto& roles = demand.accepted_roles();
    return roles.empty()
           || std::ranges::count(roles, tag.is_reserved() ? tag.role() : "*")
                > 0;
  };
  auto usable = drill::usable_in(free, demand.role()).filtered(is_accepted);
  if (usable.ports().count() < shape.ports().count() + demand.any_ports())
    return std::nullopt;
  return pick_from(usable, shape);
}

} // namespace

rebalance_planner::rebalance_planner(const session::AgentList& agents,
                                     session::FrameworkSummary owner)
  : owner_(std::move(owner)) {
  for (const auto& one : agents.agents())
    agents_[one.info().id().value()]
      = {&one, drill::place_of(one),
         amount_of(one.total()).minus_saturated(amount_of(one.used()))};
}

rebalance_planner::agent_room* rebalance_planner::better_than(
  const agent_room& from, const v1::Demand& demand, const resources& shape,
  const placement_rules::constraint_matcher& peers) {
  agent_room* best = nullptr;
  auto least = peers.crowding_at(from.place);
  if (least == placement_rules::crowding{})
    return best;
  for (auto& [id, one] : agents_) {
    auto here = peers.crowding_at(one.place);
    auto is_roomier = best != nullptr && here == least
                      && one.free.scalar("cpus") > best->free.scalar("cpus");
    if ((here < least || is_roomier) && peers.first_violated(one.place) < 0
        && takes_instances(*one.summary)
        && drill::is_able_to_run(*one.summary, owner_, demand.needs())
        && room_in(one.free, shape, demand)) {
      best = &one;
      least = here;
    }
  }
  return best;
}

std::vector<planned_move>
rebalance_planner::plan(const v1::Demand& demand,
                        const std::map<std::string, std::string>& instances,
                        size_t moves_limit) {
  const placement_rules::constraint_matcher rules{demand};
  auto shape = amount_of(demand.resources());
  std::map<std::string, placement_rules::task_place> places;
  // By agent: the instances that have not moved.
  std::map<std::string, std::vector<std::string>> unmoved;
  for (const auto& [id, agent] : instances) {
    if (!agents_.contains(agent))
      return {};
    places[id] = rules.place_of(agents_.at(agent).place);
    unmoved[agent].push_back(id);
  }
  auto peers_of = [&](const std::string& instance) {
    auto peers = rules;
    for (const auto& [id, place] : places)
      if (id != instance)
        peers.add_peer(place);
    return peers;
  };
  std::vector<planned_move> moves;
  auto move_most_crowded = [&] {
    auto all = peers_of("");
    std::multimap<placement_rules::crowding, std::string, std::greater<>> order;
    for (const auto& [agent, ids] : unmoved)
      if (!ids.empty())
        order.emplace(all.crowding_at(agents_.at(agent).place), agent);
    // Equally placed instances would each search all agents in vain.
    std::set<
      std::tuple<size_t, std::optional<std::string>, std::vector<std::string>>>
      tried;
    for (const auto& [crowding, from] : order) {
      auto id = unmoved[from].back();
      if (!tried.emplace(crowding.on_agent, places[id].zone, places[id].values)
             .second)
        continue;
      auto* to = better_than(agents_.at(from), demand, shape, peers_of(id));
      if (to == nullptr)
        continue;
      to->free -= room_in(to->free, shape, demand).value_or(resources{});
      places[id] = rules.place_of(to->place);
      unmoved[from].pop_back();
      moves.push_back({id, from, places[id].agent});
      return true;
    }
    return false;
  };
  while (moves.size() < moves_limit && move_most_crowded())
    continue;
  return moves;
}

} // namespace agora
