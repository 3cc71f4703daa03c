// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/resources/role_name.hpp"
#include "tests/support/demand_bench.hpp"

#include <random>
#include <sstream>

// The bench itself checks that only preemptible tasks are victims, and that a
// gang is offered whole.

namespace agora::test {
namespace {

using namespace std::chrono_literals;

class random_demands : public demand_bench {
public:
  explicit random_demands(uint32_t seed) : random_(seed) {
    if (seed % 4 != 0)
      configure({{"a", limit(6 + below(6))},
                 {"a/x", guarantee(below(4))},
                 {"b", guarantee(below(6))}});
    for (int i = 0; i < 4; ++i)
      add_agents(1, cpus(4 + below(3)));
    after_launches = [this] {
      check_quota();
    };
  }

  /// @param finite All tasks end, and all frameworks use their offers.
  void play(bool finite) {
    for (int i = 0; i < 10; ++i) {
      add_random("w" + std::to_string(i), finite);
      run(below(3) == 0 ? 12s : below(4) * 400ms);
      disturb();
    }
  }

  int64_t used(std::string_view role, bool only_firm) const {
    int64_t sum = 0;
    for (const auto& [id, one] : tasks)
      if (is_within_role(one.info.role, role)
          && !(only_firm && one.preemptible))
        sum += one.info.amount.cpus().milli();
    return sum;
  }

  std::string describe() const {
    std::ostringstream text;
    for (const auto& [name, one] : workloads)
      text << name << " role=" << one.spec.role
           << " cpus_milli=" << one.spec.shape.cpus().milli()
           << " running=" << running(name) << " waiting=" << one.spec.count
           << " preemptible=" << one.spec.preemptible
           << " priority=" << one.spec.priority
           << " gang=" << one.spec.all_or_none
           << " demand=" << one.states_demand << " offers=" << one.takes_offers
           << " revocable=" << one.takes_revocable
           << " manner=" << static_cast<int>(one.answers) << ": "
           << one.status.message << '\n';
    for (const auto& one : victims)
      text << one.task.text() << '@' << one.agent.text() << " for "
           << one.for_demand.framework.text() << "; ";
    return text.str();
  }

private:
  uint32_t below(uint32_t bound) {
    return static_cast<uint32_t>(random_() % bound);
  }

  void add_random(const std::string& name, bool finite) {
    constexpr std::array names{"a", "a/x", "b", "c"};
    auto& made = add(name, names.at(below(4)), 1, 1);
    auto& spec = made.spec;
    spec.shape = cpus(1 + below(3));
    spec.preemptible = below(2) == 0;
    spec.packed = below(2) == 0;
    spec.priority = static_cast<int32_t>(below(3));
    auto kind = below(8);
    spec.all_or_none = kind < 2;
    spec.count = 1 + below(spec.all_or_none ? 3 : 8);
    made.takes_offers = kind == 2;
    made.states_demand = kind != 3;
    made.takes_revocable = kind == 3 && std::exchange(spec.preemptible, false);
    if (finite)
      made.run_time = 1s * (1 + below(30));
    else if (below(8) == 0)
      made.answers = below(2) == 0 ? manner::declines : manner::hoards;
  }

  void disturb() {
    const agent_id agent{"a" + std::to_string(below(4))};
    switch (below(10)) {
      case 0:
        return fail_over();
      case 1:
        return configure(roles);
      case 2:
        tell(agent_removed{agent});
        return attach(agent);
      case 3:
        tell(agent_withdrawn{agent});
        return attach(agent);
      default:
        planner.preview({}, {"dry", "b", cpus(2), 3}, now);
    }
  }

  void check_quota() const {
    if (roles.empty() || testing::Test::HasFailure())
      return;
    EXPECT_LE(used("a", false), roles.at("a").limits.at("cpus"));
    auto left = -used("", true);
    for (const auto& [id, total] : agents)
      left += total.cpus().milli();
    for (const auto& [role, config] : roles)
      left -= std::max<int64_t>(
        config.guarantees.milli("cpus") - used(role, true), 0);
    EXPECT_GE(left, 0) << "a guarantee cannot be had back\n" << describe();
  }

  std::mt19937 random_;
};

/// With --gtest_shuffle and --gtest_repeat, each round has other seeds.
template <class Check>
void for_random_demands(Check check) {
  auto round = testing::GTEST_FLAG(shuffle)
                 ? testing::UnitTest::GetInstance()->random_seed()
                 : 0;
  size_t victims = 0;
  for (auto seed = 100 * round;
       seed < 100 * round + 30 && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    random_demands cluster{static_cast<uint32_t>(seed)};
    check(cluster);
    victims += cluster.victims.size();
  }
  EXPECT_GT(victims, 15U);
}

void check_that_it_settles(random_demands& cluster) {
  cluster.play(false);
  cluster.run(20min);
  auto victims = cluster.victims.size();
  cluster.wakeups = 0;
  cluster.run(10min);
  EXPECT_LT(cluster.wakeups, 5'000U) << cluster.describe();
  EXPECT_EQ(cluster.victims.size(), victims) << cluster.describe();
}

TEST(DemandProperty, PreemptionStopsUnderConstantDemand) {
  for_random_demands(check_that_it_settles);
}

// These once gave a guarantee away, kept preempting, or kept planning.
TEST(DemandProperty, EarlierFailuresStayFixed) {
  for (auto seed : {105U, 123U, 318U, 446U, 509U, 515U, 637U, 1323U}) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    random_demands cluster{seed};
    check_that_it_settles(cluster);
  }
}

TEST(DemandProperty, AllThatCanFitRunsAndNothingStaysHeld) {
  for_random_demands([](random_demands& cluster) {
    cluster.play(true);
    cluster.run(20min);
    for (const auto& [name, one] : cluster.workloads)
      EXPECT_TRUE(one.spec.count == 0
                  || one.status.phase == demand_phase::never_fits)
        << name << ": " << cluster.describe();
    for (const auto& [number, agent] : cluster.planner.state().agents)
      EXPECT_FALSE(agent.is_claimed());
    for (const auto& role : cluster.planner.shares().roles)
      EXPECT_TRUE(role.allocated.empty()) << role.name;
  });
}

} // namespace
} // namespace agora::test
