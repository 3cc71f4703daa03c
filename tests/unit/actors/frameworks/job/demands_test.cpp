// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/frameworks/job/machine_fixture.hpp"

namespace agora::jobs {
namespace {

TEST_F(JobMachineTest, AnArrayLeavesTheRoomOfALargerJobAlone) {
  deploy("/array", "array: {count: 100, parallelism: 10}");
  deploy("/large", "cpus: 4");
  start("/array");
  start("/large");
  EXPECT_EQ(offer(3).size(), 3U);
  EXPECT_THAT(stated_demands(sent), IsEmpty());
  wait(1'000);
  EXPECT_EQ(demand("/array").count(), 7U);
  EXPECT_THAT(values(grant("/large", {4}), "AGORA_JOB_ID"),
              ElementsAre("/large"));
  EXPECT_FALSE(stated_demands(sent).contains("/large"));
  offer(2);
  EXPECT_EQ(demand("/array").count(), 5U);
}

TEST_F(JobMachineTest, PreemptionsUseUpNeitherRetriesNorLosses) {
  deploy("/a", "preemptible: true, priority: -5");
  start("/a");
  EXPECT_THAT(take(Call::REVIVE), IsEmpty());
  EXPECT_EQ(demand("/a").priority(), -5);
  for (int i = 0; i < 110; ++i)
    preempt(grant("/a", {1}).at(0));
  EXPECT_THAT(explain("/a").reasons.at(0), HasSubstr("preempted for /web"));
  auto task = grant("/a", {1}).at(0);
  EXPECT_EQ(tasks.at(task).preemptible().priority(), -5);
  finish(task);
  EXPECT_EQ(history("/a"), "SUCCEEDED");
}

TEST_F(JobMachineTest, APreemptedJobThatRunsAtMostOnceFails) {
  deploy("/a", "preemptible: true, atMostOnce: true");
  start("/a");
  preempt(grant("/a", {1}).at(0));
  EXPECT_EQ(history("/a"), "LOST");
}

TEST_F(JobMachineTest, ADemandFollowsThePeersOfOtherRuns) {
  deploy("/a", "preemptible: true, overlap: allow, "
               "constraints: [[hostname, UNIQUE]]");
  start("/a");
  start("/a");
  auto task = grant("/a", {2}).at(0);
  EXPECT_EQ(demand("/a").constraints(0).peers().size(), 1U);
  finish(task);
  EXPECT_EQ(demand("/a").constraints(0).peers().size(), 0U);
}

TEST_F(JobMachineTest, PacksUnlessGroupedOrRetriedAfterAFailure) {
  deploy("/a", "preemptible: true, retries: 1, backoffSeconds: 0");
  deploy("/b", "preemptible: true, constraints: [[hostname, GROUP_BY]]");
  start("/a");
  start("/b");
  EXPECT_TRUE(demand("/a").packed());
  EXPECT_FALSE(demand("/b").packed());
  report(grant("/a", {1}).at(0), v1::TASK_FAILED);
  EXPECT_FALSE(demand("/a").packed());
}

TEST_F(JobMachineTest, HighPriorityAlsoOrdersDemands) {
  deploy("/a");
  deploy("/b", "highPriority: true");
  start("/a");
  wait(1'000);
  start("/b");
  wait(1'000);
  EXPECT_GT(demand("/b").priority(), demand("/a").priority());
  grant("/b", {1});
  EXPECT_EQ(demand("/a").priority(), 0);
}

TEST_F(JobMachineTest, DemandsStayWithinTheLimitOfTasks) {
  limits.attempts = 2;
  fail_over();
  deploy("/a", "preemptible: true, array: 9");
  start("/a");
  EXPECT_EQ(demand("/a").count(), 2U);
  auto running = grant("/a", {2});
  EXPECT_THAT(stated_demands(sent), IsEmpty());
  finish(running.at(0));
  EXPECT_EQ(demand("/a").count(), 1U);
}

} // namespace
} // namespace agora::jobs
