// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/autoscale/scaling_planner.hpp"

#include <gtest/gtest.h>

#include <random>

namespace agora::service {

namespace {

class ScalingPlannerTest : public testing::Test {
protected:
  ScalingPlannerTest() {
    rule.set_max(100);
  }

  /// One round is 2 s.
  uint32_t feed(double load, int rounds = 1) {
    for (int i = 0; i < rounds; ++i)
      count = planner.plan(rule, count, {load, load}, now += 2'000).count;
    return count;
  }

  Autoscale rule;
  scaling_planner planner;
  uint32_t count = 4;
  timestamp now = 0;
};

TEST_F(ScalingPlannerTest, ASteadyNoisyLoadChangesNothingInADay) {
  std::mt19937 random{1};
  // Whole numbers are where a rounded count would flap.
  for (auto [load, start] :
       {std::pair{1.0, 1U}, {2.0, 3U}, {3.5, 4U}, {20.0, 20U}, {45.0, 50U}}) {
    std::uniform_real_distribution<double> noise{0.9, 1.1};
    planner = {};
    count = start;
    for (int round = 0; round < 43'200; ++round)
      ASSERT_EQ(feed(load * noise(random)), start) << load << " in " << round;
  }
}

TEST_F(ScalingPlannerTest, ASpikeAddsNothingButRepeatedBurstsDo) {
  feed(4, 30);
  feed(100);
  EXPECT_EQ(feed(4, 30), 4U);
  for (int i = 0; i < 10; ++i) {
    feed(15, 2);
    feed(0);
  }
  EXPECT_GE(count, 9U);
  EXPECT_LE(count, 10U);
}

TEST_F(ScalingPlannerTest, ItFallsToThePeakOfTheWindow) {
  EXPECT_EQ(feed(20, 3), 20U);
  feed(2, 50);
  feed(9, 10);
  EXPECT_EQ(feed(2, 89), 20U);
  EXPECT_EQ(feed(2, 10), 9U);
  EXPECT_EQ(feed(2, 60), 2U);
}

TEST_F(ScalingPlannerTest, AShortWindowDoesNotFlap) {
  rule.set_scale_down_seconds(0);
  feed(20, 40);
  for (int i = 0; i < 40; ++i) {
    auto before = count;
    EXPECT_LE(feed(2), before);
  }
  EXPECT_EQ(count, 2U);
}

} // namespace

} // namespace agora::service
