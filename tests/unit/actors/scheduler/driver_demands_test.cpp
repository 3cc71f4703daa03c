// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler/driver_machine.hpp"
#include "actors/scheduler/scheduler_calls.hpp"

#include <gtest/gtest.h>

namespace agora {

namespace {

class DriverDemandsTest : public testing::Test {
protected:
  using event = v1::scheduler::Event;

  void meet_leader(bool takes_demands) {
    driver.session_up({});
    event news;
    news.set_type(event::SUBSCRIBED);
    news.mutable_subscribed()->mutable_framework_id()->set_value("f");
    news.mutable_subscribed()->set_takes_demands(takes_demands);
    driver.receive(news, {});
    driver.take_events();
  }

  status want(const std::string& name, uint32_t count) {
    v1::Demand demand;
    demand.set_name(name);
    demand.set_count(count);
    return driver.call(calls::set_demands({demand}), {});
  }

  std::string sent() {
    std::string all;
    for (const auto& call : driver.take_calls())
      for (const auto& demand : call.set_demands().demands())
        all += demand.name() + std::to_string(demand.count());
    return all;
  }

  driver_machine driver{driver_options{}};
};

TEST_F(DriverDemandsTest, EachLeaderGetsThePresentOnesOldestFirst) {
  for (const auto* name : {"c", "b", "a"})
    EXPECT_FALSE(want(name, 5));
  meet_leader(true);
  EXPECT_EQ(sent(), "c5b5a5");
  EXPECT_FALSE(want("c", 4));
  EXPECT_FALSE(want("b", 0));
  meet_leader(true);
  EXPECT_EQ(sent(), "c4a5");
}

TEST_F(DriverDemandsTest, AnOlderClusterGetsThemOnlyAfterItsUpgrade) {
  meet_leader(false);
  EXPECT_FALSE(want("a", 1));
  EXPECT_EQ(sent(), "");
  event upgraded;
  upgraded.set_type(event::DEMANDS);
  driver.receive(upgraded, {});
  EXPECT_EQ(sent(), "a1");
}

TEST_F(DriverDemandsTest, AnOlderClusterGetsNoGangAndNoPreemptibleTask) {
  meet_leader(false);
  auto plain = calls::shell_task({}, "plain", "true", 1, 1);
  auto cheap = calls::shell_task({}, "cheap", "true", 1, 1);
  cheap.mutable_preemptible();
  EXPECT_FALSE(driver.call(calls::launch_gang({}, {plain}), {}));
  EXPECT_EQ(driver.take_calls().back().accept().operations_size(), 0);
  EXPECT_FALSE(driver.call(calls::accept(v1::Offer{}, {cheap, plain}), {}));
  auto left = driver.take_calls().back().accept().operations(0).launch();
  ASSERT_EQ(left.task_infos_size(), 1);
  EXPECT_EQ(left.task_infos(0).name(), "plain");
  auto answers = driver.take_events();
  ASSERT_EQ(answers.size(), 2U);
  EXPECT_EQ(answers[1].update().status().state(), v1::TASK_ERROR);
}

} // namespace

} // namespace agora
