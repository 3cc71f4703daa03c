// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/planning/rebalance/rebalance_planner.hpp"
#include "runtime/resources/attributes.hpp"
#include "runtime/resources/resources_codec.hpp"

#include <gtest/gtest.h>

#include <random>

namespace agora {
namespace {

class RebalancePlannerTest : public testing::Test {
protected:
  /// The agents a and b are in rack r0, c and d in r1.
  RebalancePlannerTest() {
    *demand.mutable_resources() = cpus(1);
    for (const std::string name : {"a", "b", "c", "d"}) {
      auto& one = *agents.add_agents();
      one.set_state("attached");
      one.mutable_info()->mutable_id()->set_value(name);
      *one.mutable_info()->mutable_attributes()
        = *parse_attributes(name < "c" ? "rack:r0" : "rack:r1");
      *one.mutable_total() = cpus(100);
    }
  }

  static wire_resources cpus(int64_t count) {
    return resources_to_wire(resources::of_milli(count * 1000));
  }

  void constrain_racks(v1::Demand::Constraint::Kind kind, const char* value) {
    auto& rule = *demand.add_constraints();
    rule.set_field("rack");
    rule.set_kind(kind);
    rule.set_value(value);
  }

  /// @param places The agent of each instance.
  std::string spread(std::string places) {
    std::map<std::string, std::string> instances;
    for (auto agent : places)
      instances.emplace(std::to_string(instances.size()), std::string{agent});
    for (const auto& move :
         rebalance_planner{agents, owner}.plan(demand, instances))
      places.at(std::stoul(move.instance)) = move.to.at(0);
    return places;
  }

  session::AgentList agents;
  session::FrameworkSummary owner;
  v1::Demand demand;
};

TEST_F(RebalancePlannerTest, EvensOutAgentsAndThenMovesNothing) {
  std::mt19937 random{1};
  for (int round = 0; round < 60; ++round) {
    if (round == 30)
      constrain_racks(v1::Demand::Constraint::GROUP_BY, "");
    std::string before(1 + random() % 12, ' ');
    for (auto& agent : before)
      agent = "aaabbcd"[random() % 7];
    auto after = spread(before);
    EXPECT_EQ(spread(after), after) << before;
    for (auto agent : after)
      EXPECT_LE(std::ranges::count(after, agent), (std::ssize(after) + 3) / 4)
        << before;
  }
}

TEST_F(RebalancePlannerTest, FollowsConstraints) {
  EXPECT_EQ(spread("ab"), "ab");
  constrain_racks(v1::Demand::Constraint::GROUP_BY, "");
  EXPECT_EQ(spread("ab"), "cb");
  constrain_racks(v1::Demand::Constraint::IS, "r0");
  EXPECT_EQ(spread("aaaa"), "aabb");
}

TEST_F(RebalancePlannerTest, TakesOnlyFreeRoomOfActiveAgents) {
  agents.mutable_agents(1)->set_maintenance("draining");
  agents.mutable_agents(2)->set_state("unreachable");
  *agents.mutable_agents(3)->mutable_used() = cpus(99);
  EXPECT_EQ(spread("aaaaaa"), "aaaaad");
}

TEST_F(RebalancePlannerTest, AvoidsAgentsThatCannotRunTheInstance) {
  auto& unconfined = *agents.mutable_agents(1);
  unconfined.set_node("b");
  (*unconfined.mutable_isolation()->mutable_missing())["tenants"] = "no root";
  EXPECT_EQ(spread("aa"), "ab");
  owner.mutable_policy();
  EXPECT_EQ(spread("aa"), "ac");
  demand.set_any_ports(1);
  EXPECT_EQ(spread("aa"), "aa");
}

} // namespace
} // namespace agora
