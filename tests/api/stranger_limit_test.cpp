// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/http/stranger_limit.hpp"

#include <gtest/gtest.h>

namespace agora {

namespace {

using namespace std::chrono_literals;

constexpr stranger_limit::time_point start{1h};

int count_admitted(stranger_limit& limit, const std::string& client, int tries,
                   stranger_limit::time_point now = start) {
  int admitted = 0;
  for (int i = 0; i < tries; ++i)
    admitted += limit.admits("10.0.0.1", client, now) ? 1 : 0;
  return admitted;
}

TEST(StrangerLimitTest, AdmitsABurstAndThenATenthEachSecond) {
  stranger_limit limit{100};
  EXPECT_EQ(count_admitted(limit, "", 500), 100);
  EXPECT_EQ(count_admitted(limit, "", 500, start + 1s), 10);
  EXPECT_EQ(count_admitted(limit, "", 500, start + 1h), 100);
}

TEST(StrangerLimitTest, FloodThroughABalancerLeavesRoomForItsOtherClients) {
  stranger_limit limit{100};
  EXPECT_EQ(count_admitted(limit, "203.0.113.1", 100'000), 100);
  EXPECT_EQ(count_admitted(limit, "203.0.113.2", 100), 100);
}

TEST(StrangerLimitTest, InventedClientsShareTheLimitOfTheirAddress) {
  stranger_limit limit{100};
  int admitted = 0;
  for (int client = 0; client < 60'000; ++client)
    admitted += count_admitted(limit, std::to_string(client), 1);
  EXPECT_EQ(admitted, 1'000);
  EXPECT_TRUE(limit.admits("10.0.0.2", "", start));
}

} // namespace

} // namespace agora
