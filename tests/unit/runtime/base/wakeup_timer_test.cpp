// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/wakeup_timer.hpp"

#include <gtest/gtest.h>

namespace agora {
namespace {

TEST(WakeupTimer, SchedulesEachDeadlineOnce) {
  const wakeup_timer::time_point near{std::chrono::seconds{1}};
  const wakeup_timer::time_point distant{std::chrono::hours{1}};
  wakeup_timer timer;
  EXPECT_FALSE(timer.arm(std::nullopt));
  EXPECT_TRUE(timer.arm(distant));
  EXPECT_FALSE(timer.fired(near));
  EXPECT_TRUE(timer.arm(near));
  EXPECT_FALSE(timer.arm(near));
  EXPECT_TRUE(timer.fired(near));
  EXPECT_FALSE(timer.arm(distant));
  EXPECT_TRUE(timer.fired(distant));
  EXPECT_TRUE(timer.arm(distant));
}

} // namespace
} // namespace agora
