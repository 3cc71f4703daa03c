// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler/driver_machine.hpp"
#include "actors/scheduler/state_watch.hpp"

#include <gmock/gmock.h>

namespace agora {
namespace {

using namespace std::chrono_literals;

class KeyedDriverTest : public testing::Test {
protected:
  KeyedDriverTest() {
    driver.session_up(now);
    driver.take_calls();
  }

  void grant(bool active) {
    session::KeyRole role;
    role.set_active(active);
    driver.role_given(role);
  }

  void receive(v1::scheduler::Event::Type type) {
    v1::scheduler::Event event;
    event.set_type(type);
    event.mutable_subscribed()->mutable_framework_id()->set_value("f");
    driver.receive(event, now);
  }

  driver_machine::time_point now;
  driver_machine driver{[] {
    driver_options options;
    options.key = "key";
    return options;
  }()};
};

TEST_F(KeyedDriverTest, StandbyWaitsWithoutATimeout) {
  grant(false);
  driver.tick(now + 24h);
  EXPECT_FALSE(driver.take_close());
  EXPECT_EQ(driver.take_role().value().what, scheduler_role::kind::standby);
}

TEST_F(KeyedDriverTest, StepsDownWhenHeartbeatsAreNotAnswered) {
  grant(true);
  receive(v1::scheduler::Event::SUBSCRIBED);
  for (int second = 0; second < 10; ++second) {
    driver.tick(now += 1s);
    EXPECT_TRUE(driver.take_heartbeat());
    receive(v1::scheduler::Event::HEARTBEAT);
  }
  EXPECT_EQ(driver.take_role().value().what, scheduler_role::kind::active);
  driver.tick(now + driver_limits{}.heartbeat_timeout);
  EXPECT_EQ(driver.take_role().value().what,
            scheduler_role::kind::disconnected);
  EXPECT_TRUE(driver.take_close());
}

TEST(StateWatchOfTransactions, TellsAllChangesThatShareAVersion) {
  state_watch watch;
  watch.begin();
  watch.opened(1);
  watch.listed({});
  for (const auto* key : {"a", "b", "b"}) {
    session::StateChange change;
    change.set_key(key);
    change.set_version(2);
    change.set_value("v");
    watch.changed(change);
  }
  EXPECT_EQ(watch.take_changes().size(), 2u);
}

} // namespace
} // namespace agora
