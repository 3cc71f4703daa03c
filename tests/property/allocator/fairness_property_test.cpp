// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/allocator/allocation_planner.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <set>

namespace agora {

namespace {

using namespace std::chrono_literals;

planned_offer take_random(std::vector<planned_offer>& offers,
                          std::mt19937& rng) {
  std::swap(offers[rng() % offers.size()], offers.back());
  auto taken = offers.back();
  offers.pop_back();
  return taken;
}

// Identical frameworks that use a task's worth of each offer and want more:
// when the cluster is full, no one has two tasks more than another.
TEST(AllocationProperty, IdenticalFrameworksEndWithinOneTask) {
  auto task = resources::of_milli(1000, 1'024'000);
  for (uint32_t seed = 0; seed < 50; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    std::mt19937 rng{seed};
    allocation_planner planner;
    allocation_planner::time_point now{1h};
    auto frameworks = 1 + rng() % 9;
    for (size_t i = 0; i < frameworks; ++i)
      planner.apply(
        framework_active{
          framework_id{"f" + std::to_string(i)}, {"*"}, {}, false},
        now);
    std::map<std::string, int> tasks;
    std::vector<planned_offer> offers;
    auto agents = 1 + rng() % 12;
    for (size_t i = 0; i < agents; ++i) {
      auto size = static_cast<int64_t>(1 + rng() % 8);
      planner.apply(
        agent_offerable{agent_id{"a" + std::to_string(i)},
                        "host",
                        resources::of_milli(size * 1000, size * 1'024'000),
                        {}},
        now);
    }
    for (;;) {
      for (auto& offer : planner.plan(now))
        offers.push_back(std::move(offer));
      if (offers.empty())
        break;
      auto offer = take_random(offers, rng);
      planner.apply(
        offered_used{offer.framework, offer.role, offer.agent, task}, now);
      ++tasks[offer.framework.text()];
      auto rest = offer.amount;
      rest -= task;
      planner.apply(
        offered_returned{offer.framework, offer.role, offer.agent, rest, {}},
        now);
    }
    auto [least, most] = std::minmax_element(tasks.begin(), tasks.end(),
                                             [](auto& lhs, auto& rhs) {
                                               return lhs.second < rhs.second;
                                             });
    auto fewest = tasks.size() < frameworks ? 0 : least->second;
    EXPECT_LE(most->second - fewest, 1);
  }
}

// Frameworks of all shares that let every offer go by without a filter: each
// is offered each agent once in every round.
TEST(AllocationProperty, NobodyStarves) {
  for (uint32_t seed = 0; seed < 50; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    std::mt19937 rng{seed};
    allocation_planner planner;
    allocation_planner::time_point now{1h};
    auto frameworks = 1 + rng() % 40;
    auto agents = 1 + rng() % 5;
    for (size_t i = 0; i < frameworks; ++i) {
      framework_id id{"f" + std::to_string(i)};
      auto role = "r" + std::to_string(rng() % 4);
      planner.apply(framework_active{id, {role}, {}, false}, now);
      auto full = resources::of_milli(static_cast<int64_t>(rng() % 8) * 1000);
      planner.apply(
        agent_offerable{
          agent_id{"full" + std::to_string(i)}, "h", full, {{id, role, full}}},
        now);
    }
    for (size_t i = 0; i < agents; ++i)
      planner.apply(agent_offerable{agent_id{"a" + std::to_string(i)},
                                    "host",
                                    resources::of_milli(4000, 4'096'000),
                                    {}},
                    now);
    std::map<std::string, std::vector<std::string>> offered;
    std::vector<planned_offer> offers;
    for (size_t turn = 0; turn < 4 * frameworks * agents; ++turn) {
      for (auto& offer : planner.plan(now)) {
        offered[offer.agent.text()].push_back(offer.framework.text());
        offers.push_back(std::move(offer));
      }
      ASSERT_EQ(offers.size(), agents);
      auto offer = take_random(offers, rng);
      planner.apply(offered_returned{offer.framework, offer.role, offer.agent,
                                     offer.amount, std::nullopt},
                    now);
    }
    for (auto& [agent, turns] : offered)
      for (size_t begin = 0; begin + frameworks <= turns.size();
           begin += frameworks) {
        auto first = turns.begin() + static_cast<long>(begin);
        std::set<std::string> round(first,
                                    first + static_cast<long>(frameworks));
        ASSERT_EQ(round.size(), frameworks) << agent << " from " << begin;
      }
  }
}

/// The exact solution of weighted DRF for divisible tasks: all dominant shares
/// grow with the weights, down the tree, until the first resource is used up.
/// Every task needs both resources, so all stop then.
TEST(AllocationProperty, WeightedSharesAreWithinOnePercentOfTheExactSolution) {
  constexpr int agents = 40;
  const auto machine = resources::of_milli(400'000, 800'000'000);
  for (uint32_t seed = 0; seed < 12; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    std::mt19937 rng{seed};
    // Within a subtree tasks have one shape, so that its shares add up.
    std::map<std::string, resources> tasks;
    std::map<std::string, double> rates;
    role_configs roles;
    double cpus_rate = 0;
    double mem_rate = 0;
    for (const std::string top : {"a", "b", "c"}) {
      auto task
        = resources::of_milli(1000 + 500 * static_cast<int64_t>(rng() % 3),
                              1'000'000 * static_cast<int64_t>(1 + rng() % 4));
      auto weigh = [&](const std::string& role) {
        return static_cast<double>(roles[role].weight_milli
                                   = 1000
                                     + 500 * static_cast<int64_t>(rng() % 5));
      };
      auto weight = weigh(top);
      const std::map<std::string, double> children{
        {top + "/x", weigh(top + "/x")}, {top + "/y", weigh(top + "/y")}};
      for (const auto& [role, own] : children) {
        tasks[role] = task;
        rates[role] = weight * own
                      / (children.begin()->second + children.rbegin()->second);
      }
      auto cpus = task.cpus().to_double() / machine.cpus().to_double();
      auto mem = task.mem().to_double() / machine.mem().to_double();
      cpus_rate += weight * cpus / std::max(cpus, mem);
      mem_rate += weight * mem / std::max(cpus, mem);
    }
    allocation_planner planner;
    const allocation_planner::time_point now{1h};
    planner.apply(roles_configured{roles}, now);
    for (const auto& [role, task] : tasks)
      planner.apply(framework_active{framework_id{role}, {role}, {}, false},
                    now);
    // One agent after the other: what is on offer counts as held.
    for (int i = 0; i < agents; ++i) {
      planner.apply(
        agent_offerable{agent_id{"a" + std::to_string(i)}, "host", machine, {}},
        now);
      for (auto offers = planner.plan(now); !offers.empty();
           offers = planner.plan(now)) {
        const auto& offer = offers.front();
        auto rest = offer.amount;
        auto fits = !rest.subtract(tasks.at(offer.role));
        if (fits)
          planner.apply(offered_used{offer.framework, offer.role, offer.agent,
                                     tasks.at(offer.role)},
                        now);
        planner.apply(offered_returned{offer.framework, offer.role, offer.agent,
                                       rest,
                                       fits ? std::nullopt : std::optional{1h}},
                      now);
      }
    }
    for (const auto& share : planner.shares().roles) {
      if (!rates.contains(share.name))
        continue;
      auto exact = rates.at(share.name) / std::max(cpus_rate, mem_rate);
      EXPECT_NEAR(share.dominant_share / exact, 1, 0.01) << share.name;
    }
  }
}

// The other framework has the lower share, and never stops using the agent.
TEST(AllocationProperty, ShortTasksOfAnotherFrameworkStarveNobody) {
  allocation_planner planner;
  const allocation_planner::time_point now{1h};
  const auto large = resources::of_milli(50'000);
  const auto small = resources::of_milli(100);
  for (const auto* name : {"busy", "large"})
    planner.apply(framework_active{framework_id{name}, {"*"}, {}, false}, now);
  planner.apply(agent_offerable{agent_id{"a"},
                                "host",
                                resources::of_milli(60'000),
                                {{framework_id{"large"}, "*", large}}},
                now);
  size_t turns = 0;
  for (auto offer = planner.plan(now).at(0); offer.framework.text() == "busy";
       offer = planner.plan(now).at(0)) {
    ASSERT_LE(++turns, allocation_limits::uses_per_round
                         + 2 * allocation_limits::uses_per_round_and_client
                         + 1);
    planner.apply(offered_used{offer.framework, "*", offer.agent, small}, now);
    planner.apply(offered_returned{offer.framework,
                                   "*",
                                   offer.agent,
                                   offer.amount.minus_saturated(small),
                                   {}},
                  now);
    planner.apply(used_released{offer.framework, "*", offer.agent, small}, now);
  }
  EXPECT_GT(turns, 50U) << "shares decide most of the time";
}

} // namespace

} // namespace agora
