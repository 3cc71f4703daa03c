// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/placement/constraint_matcher.hpp"
#include "runtime/resources/resources.hpp"

#include "agora/session/listings.pb.h"

namespace agora {

/// An instance, and the ids of the agents that it leaves and goes to.
struct planned_move {
  std::string instance;
  std::string from;
  std::string to;
};

/// Finds the instances that placement would now put into a less crowded place.
/// Only a strictly better place counts, or each run would restart instances.
class rebalance_planner {
public:
  /// @param agents The detailed list, which must outlive the planner.
  /// @param owner The framework of the services.
  rebalance_planner(const session::AgentList& agents,
                    session::FrameworkSummary owner);

  /// The moves of one service, in order. Later plans lack the room that these
  /// take, and do not count on what they free: services move side by side.
  /// @param demand What an instance needs, without peers.
  /// @param instances Their agents, by their ids.
  std::vector<planned_move>
  plan(const v1::Demand& demand,
       const std::map<std::string, std::string>& instances,
       size_t moves_limit = SIZE_MAX);

  const std::string& host_of(const std::string& agent) const {
    return agents_.at(agent).place.hostname();
  }

private:
  struct agent_room {
    const session::AgentSummary* summary = nullptr;
    v1::Offer place;
    resources free;
  };

  /// Null if no agent with room is better than `from`.
  /// @param peers Has all instances but the one that would move.
  agent_room* better_than(const agent_room& from, const v1::Demand& demand,
                          const resources& shape,
                          const placement_rules::constraint_matcher& peers);

  session::FrameworkSummary owner_;
  std::map<std::string, agent_room> agents_;
};

} // namespace agora
