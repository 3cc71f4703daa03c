// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/support/network_updates.hpp"

#include <gmock/gmock.h>

#include <random>

namespace agora::network {

namespace {

std::set<ipv4> pinged_subnets(const ping_targets& targets) {
  std::set<ipv4> all;
  for (const auto* part : {&targets.used, &targets.sampled})
    for (const auto& one : *part)
      EXPECT_TRUE(all.insert(one.tasks.first).second);
  return all;
}

TEST(PingPlannerTest, EachIdleAgentPingsAndIsPingedByAFew) {
  constexpr uint32_t agents = 20;
  std::map<ipv4, size_t> pings;
  for (uint32_t own = 0; own < agents; ++own) {
    auto all = empty_snapshot(agents);
    all.set_agent_id(all.nodes(static_cast<int>(own)).agent_id());
    auto facts = own_facts();
    facts.address += own;
    network_machine machine;
    machine.receive(all);
    machine.set_facts(facts, {});
    for (auto first : pinged_subnets(machine.plan().pinged))
      ++pings[first];
  }
  EXPECT_EQ(pings.size(), agents);
  EXPECT_THAT(pings, ::testing::Each(::testing::Pair(
                       ::testing::_, ping_planner::sample_size)));
}

TEST(PingPlannerTest, PingsEachPeerWhoseSilenceWouldMatter) {
  constexpr uint32_t agents = 40;
  const address_plan plan{{}};
  std::mt19937 random{1};
  network_machine machine;
  machine.receive(empty_snapshot(agents));
  machine.set_facts(own_facts(), {});
  for (auto step = 0; step < 200 && !HasFailure(); ++step) {
    SCOPED_TRACE("step " + std::to_string(step));
    std::vector<ipv4> instances(random() % 4);
    for (auto& address : instances)
      address = task_address(random() % agents, random() % 2);
    auto update = step % 50 == 49 ? empty_snapshot(agents) : Update{};
    auto& service
      = add_service(update, {"", "/" + std::to_string(random() % 5)},
                    random() % 8, instances);
    for (auto& one : *service.mutable_instances())
      one.set_is_ready(random() % 4 != 0);
    machine.receive(update);
    if (step % 30 == 29) {
      machine = network_machine{machine.inputs().view};
      machine.set_facts(own_facts(), {});
    }
    std::set<ipv4> expected;
    std::set<ipv4> used;
    for (uint32_t peer = 1; peer < agents; ++peer) {
      auto first = plan.subnet_at(peer).first;
      auto matters = [&](const auto& entry) {
        return plan_slots(entry.second, plan, {first})
               != plan_slots(entry.second, plan, {});
      };
      auto serves = [&](const auto& entry) {
        return std::ranges::any_of(
          plan_slots(entry.second, plan, {}), [&](const auto* one) {
            return plan.subnet_of(one->address()).first == first;
          });
      };
      const auto& services = machine.inputs().view.services();
      if (std::ranges::any_of(services, matters))
        used.insert(first);
      if (peer <= ping_planner::sample_size
          || std::ranges::any_of(services, serves))
        expected.insert(first);
    }
    EXPECT_EQ(pinged_subnets({machine.pinged().used, {}}), used);
    EXPECT_EQ(pinged_subnets(machine.pinged()), expected);
  }
}

TEST(PingPlannerTest, SamplesOnlySoManyMachinesWithASingleInstance) {
  constexpr uint32_t agents = 100;
  auto all = empty_snapshot(agents);
  for (uint32_t peer = 1; peer < agents; ++peer)
    add_service(all, {"", "/" + std::to_string(peer)}, peer,
                {task_address(peer, 0)});
  network_machine machine;
  machine.receive(all);
  machine.set_facts(own_facts(), {});
  EXPECT_EQ(pinged_subnets(machine.pinged()).size(),
            ping_planner::sampled_limit);
}

} // namespace

} // namespace agora::network
