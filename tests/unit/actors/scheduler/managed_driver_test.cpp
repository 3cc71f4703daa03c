// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler/driver_machine.hpp"
#include "actors/scheduler/scheduler_calls.hpp"
#include "runtime/validation/framework_roles.hpp"

#include <gmock/gmock.h>

namespace agora {

namespace {

TEST(ManagedDriverTest, SubscribesAsItsParentSaysAndProbesItsScheduler) {
  driver_options options;
  options.key = "own";
  options.managed = {framework_id{"f"}, "team", "task"};
  driver_machine driver{options};
  const driver_machine::time_point now;
  driver.session_up(now);
  auto asked = driver.take_calls().at(0).subscribe();
  EXPECT_EQ(asked.framework_info().id().value(), "f");
  EXPECT_EQ(asked.scheduler_task().value(), "task");
  EXPECT_THAT(roles_of(asked.framework_info()), testing::ElementsAre("team"));
  EXPECT_EQ(driver.key(), "");
  v1::scheduler::Event event;
  event.mutable_subscribed()->mutable_framework_id()->set_value("f");
  for (auto type :
       {v1::scheduler::Event::SUBSCRIBED, v1::scheduler::Event::HEARTBEAT}) {
    event.set_type(type);
    driver.receive(event, now);
  }
  EXPECT_EQ(driver.take_events().size(), 2U);
  driver.call(calls::suppress({"*"}), now);
  EXPECT_EQ(driver.take_calls().back().suppress().roles(0), "team");
  driver.tick(now + options.limits.heartbeat_interval);
  EXPECT_TRUE(driver.take_heartbeat());
}

} // namespace

} // namespace agora
