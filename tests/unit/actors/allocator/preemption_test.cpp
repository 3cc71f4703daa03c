// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/support/demand_bench.hpp"

namespace agora::test {
namespace {

using namespace std::chrono_literals;

class PreemptionTest : public testing::Test, public demand_bench {
protected:
  /// Agents of 4 cpus, full with a batch that has more to run.
  workload& fill(int count) {
    add_agents(count, cpus(4));
    auto& batch = add_batch("batch", "batch", 1, 1'000);
    run();
    return batch;
  }

  std::string victim_names() const {
    std::string names;
    for (const auto& one : victims)
      names += (names.empty() ? "" : " ") + one.task.text();
    return names;
  }
};

TEST_F(PreemptionTest, LendsAnIdleGuaranteeAndTakesItBack) {
  configure({{"web", guarantee(4)}});
  fill(2);
  EXPECT_EQ(running("batch"), 8U);
  auto& web = add("web", "web", 2, 1);
  run();
  EXPECT_EQ(victim_names(), "batch.7 batch.6");
  EXPECT_EQ(victims.at(0).reason, preemption_reason::below_guarantee);
  EXPECT_EQ(web.status.phase, demand_phase::preempting);
  EXPECT_EQ(web.status.victims, 2U);
  run(1s);
  EXPECT_EQ(running("web"), 1U);
}

TEST_F(PreemptionTest, FirmWorkDoesNotTakeALentGuarantee) {
  configure({{"web", guarantee(6)}});
  fill(2);
  add("other", "other", 1, 8);
  run(1h);
  EXPECT_EQ(running("other"), 2U);
  EXPECT_EQ(victims.size(), 2U);
}

TEST_F(PreemptionTest, ALentGuaranteeIsNotKeptFreeTwice) {
  configure({{"web", guarantee(4)}});
  add_agents(2, cpus(4));
  add_batch("batch", "batch", 1, 3);
  run();
  add("mesos", "other", 1, 8).states_demand = false;
  run(10s);
  EXPECT_EQ(running("mesos"), 4U);
}

TEST_F(PreemptionTest, KeepsTheGuaranteeOfAFrameworkWithoutDemandsFree) {
  configure({{"spark", guarantee(3)}});
  fill(2);
  add("spark", "spark", 1, 2).states_demand = false;
  run(3s);
  EXPECT_EQ(running("spark"), 2U);
  run(5min);
  EXPECT_EQ(running("batch"), 5U);
  EXPECT_EQ(victims.size(), 3U);
  tell(roles_suppressed{framework_id{"spark"}, {}});
  run();
  EXPECT_EQ(running("batch"), 6U);
}

TEST_F(PreemptionTest, LendsTheGuaranteeOfAFrameworkWhoseDemandsAreMet) {
  configure({{"spark", guarantee(3)}});
  fill(2);
  add("spark", "spark", 1, 0).takes_offers = true;
  run(5min);
  EXPECT_EQ(running("batch"), 8U);
  EXPECT_EQ(victims.size(), 0U);
}

TEST_F(PreemptionTest, OffersIdleGuaranteesAsRevocable) {
  configure({{"web", guarantee(3)}});
  add_agents(1, cpus(4));
  auto& mesos = add("mesos", "other", 1, 9);
  mesos.states_demand = false;
  mesos.takes_revocable = true;
  run(1s);
  EXPECT_EQ(running("mesos"), 4U);
  add("web", "web", 1, 4);
  run(5s);
  EXPECT_EQ(running("web"), 3U);
}

TEST_F(PreemptionTest, ChoosesLowThenFewVictims) {
  add_agents(1, cpus(8));
  add_batch("large", "*", 2, 1);
  run();
  add_batch("small", "*", 1, 4);
  run();
  add_batch("high", "*", 2, 1, 5);
  run();
  add("web", "*", 2, 2);
  run(5s);
  EXPECT_EQ(victim_names(), "large.0 small.3 small.2");
}

TEST_F(PreemptionTest, KillsNothingUnlessAllOfAGangFits) {
  add("db", "db", 1, 1);
  fill(2);
  add_gang("gang", "*", 4, 2);
  run(1h);
  EXPECT_EQ(victim_names(), "");
}

TEST_F(PreemptionTest, AGangIsTheLastVictimAndEndsWhole) {
  add_agents(3, cpus(1));
  add_batch("single", "*", 1, 1);
  run();
  add_gang("gang", "*", 1, 2).spec.preemptible = true;
  run();
  add("web", "*", 1, 2);
  run();
  EXPECT_EQ(victim_names(), "single.0 gang.1 gang.0");
}

TEST_F(PreemptionTest, PreemptsWithinALimitThoughAgentsAreFree) {
  configure({{"batch", limit(4)}});
  fill(3);
  add_batch("stranger", "other", 1, 1, -5);
  run();
  add("web", "batch/web", 2, 1);
  run(500ms);
  EXPECT_EQ(running("web"), 0U);
  run(500ms);
  EXPECT_EQ(running("web"), 1U);
  EXPECT_EQ(victim_names(), "batch.3 batch.2");
}

TEST_F(PreemptionTest, PriorityCountsOnlyWithinARole) {
  add_batch("own", "other", 1, 1, 50);
  fill(1);
  add_batch("stranger", "other", 1, 2, 100);
  add_batch("equal", "batch", 1, 1);
  run(1h);
  EXPECT_EQ(victim_names(), "own.0");
}

// Grafana Labs' outage of 2019: pods without a priority evicted each other.
TEST_F(PreemptionTest, NoCascadeAmongTasksThatDidNotOptIn) {
  add_agents(2, cpus(4));
  add("old", "*", 1, 8);
  run();
  add("new", "*", 1, 4).spec.priority = 1'000;
  run(1h);
  EXPECT_EQ(running("old"), 8U);
  EXPECT_EQ(victim_names(), "");
}

// kubernetes/kubernetes#72124
TEST_F(PreemptionTest, NobodyElseGetsTheFreedRoom) {
  add_agents(1, cpus(4));
  add_batch("quick", "*", 2, 1);
  add_batch("slow", "*", 2, 1).stop_time = 2s;
  run();
  add("mesos", "*", 1, 9).states_demand = false;
  add("web", "*", 4, 1);
  run(1500ms);
  EXPECT_EQ(planner.explain(framework_id{"mesos"}, now)->agents(0).verdict(),
            "held");
  run(500ms);
  EXPECT_EQ(running("web"), 1U);
}

// kubernetes/kubernetes#106780
TEST_F(PreemptionTest, AHoldEndsWithItsFramework) {
  fill(1);
  add("web", "web", 4, 1);
  run();
  tell(framework_inactive{framework_id{"web"}});
  run(1s);
  EXPECT_EQ(workloads["batch"].launched, 8U);
}

// kubernetes/kubernetes#95752
TEST_F(PreemptionTest, TriesAnotherAgentWhenAVictimNeverEnds) {
  add_agents(2, cpus(4));
  add_batch("sound", "*", 4, 1, 1);
  add_batch("stuck", "*", 4, 1).stop_time = 1'000h;
  run();
  add("web", "*", 4, 1);
  run(20s);
  EXPECT_EQ(victim_names(), "stuck.0 sound.0");
  EXPECT_EQ(running("web"), 1U);
}

// kubernetes-sigs/kueue#2821 and #3779
TEST_F(PreemptionTest, AVictimDoesNotReturnBeforeItsPreemptor) {
  fill(2);
  add_batch("high", "batch", 3, 5, 1);
  run(24h);
  EXPECT_EQ(running("high"), 2U);
  EXPECT_EQ(victims.size(), 6U);
}

// kubernetes/community#1228: the higher victim would evict the spared ones.
TEST_F(PreemptionTest, DoesNotSpareLowTasksAtTheCostOfAHigherOne) {
  add_batch("high", "batch", 4, 1, 1);
  fill(2);
  add("web", "web", 4, 1);
  run(1h);
  EXPECT_EQ(victim_names(), "batch.3 batch.2 batch.1 batch.0");
}

TEST_F(PreemptionTest, StopsForAFrameworkThatDoesNotUseItsRoom) {
  fill(3);
  add("picky", "web", 1, 1).answers = manner::declines;
  add("silent", "web", 1, 1).answers = manner::hoards;
  run(1h);
  EXPECT_LE(victims.size(), 6U);
  EXPECT_EQ(running("batch"), 12U);
}

TEST_F(PreemptionTest, NewDemandsDoNotEscapeThePause) {
  fill(1);
  auto& web = add("web", "web", 1, 1);
  for (int round = 0; round < 100; ++round) {
    run(500ms);
    web.spec.count = 0;
    restate(web);
    run(1s);
    web.spec.count = 1;
    restate(web);
  }
  EXPECT_LE(victims.size(), 9U);
}

TEST_F(PreemptionTest, ANewLeaderCountsVictimsThatAreEnding) {
  fill(2);
  add("web", "web", 2, 1);
  run(500ms);
  fail_over();
  run(500ms);
  EXPECT_EQ(running("web"), 1U);
  EXPECT_EQ(victims.size(), 2U);
}

TEST_F(PreemptionTest, RescindsAnOfferRatherThanKill) {
  add_agents(2, cpus(4));
  add_batch("batch", "*", 1, 4);
  run();
  auto& mesos = add("mesos", "*", 1, 1);
  mesos.states_demand = false;
  mesos.answers = manner::hoards;
  run();
  add("web", "*", 4, 1);
  run(500ms);
  EXPECT_EQ(running("web"), 1U);
  EXPECT_EQ(victim_names(), "");
}

TEST_F(PreemptionTest, APreviewNamesTheVictimsAndChangesNothing) {
  fill(2);
  auto preview = planner.preview({}, {"web", "web", cpus(3), 2}, now);
  EXPECT_EQ(preview.statuses.at(0).held, 2U);
  run(5s);
  EXPECT_EQ(victim_names(), "");
  add("web", "web", 3, 2);
  run();
  ASSERT_EQ(victims.size(), 6U);
  auto real = victim_names();
  victims = preview.preemptions;
  EXPECT_EQ(victim_names(), real);
}

} // namespace
} // namespace agora::test
