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

  void meet_leader() {
    driver.session_up({});
    event news;
    news.set_type(event::SUBSCRIBED);
    news.mutable_subscribed()->mutable_framework_id()->set_value("f");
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
  meet_leader();
  EXPECT_EQ(sent(), "c5b5a5");
  EXPECT_FALSE(want("c", 4));
  EXPECT_FALSE(want("b", 0));
  meet_leader();
  EXPECT_EQ(sent(), "c4a5");
}

TEST_F(DriverDemandsTest, ANewLeaderHearsOfARoleWhoseDemandsAreMet) {
  meet_leader();
  EXPECT_EQ(sent(), "");
  EXPECT_FALSE(want("a", 1));
  EXPECT_FALSE(want("a", 0));
  sent();
  meet_leader();
  EXPECT_EQ(sent(), "0");
}

} // namespace

} // namespace agora
