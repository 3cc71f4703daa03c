// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/resources/port_history.hpp"

#include <gtest/gtest.h>

namespace agora {
namespace {

ranges port_span(uint64_t first, uint64_t last) {
  return *ranges::from_intervals({{first, last}});
}

TEST(PortHistory, KeepsEachPortAtItsLastRelease) {
  port_history history;
  history.add(port_span(1, 3));
  history.add(port_span(1, 1));
  history.add_older(std::vector<uint32_t>{9, 3, 9, 70'000, 8});
  EXPECT_EQ(history.ports(), (std::vector<uint16_t>{9, 8, 2, 3, 1}));
}

TEST(PortHistory, ForgetsTheOldestBeyondItsLimit) {
  port_history history;
  history.add(port_span(1, UINT64_MAX));
  history.add_older(std::vector<uint32_t>{7});
  EXPECT_EQ(history.ports().capacity(), port_history::ports_limit);
  EXPECT_EQ(history.ports().front(), 65'536 - port_history::ports_limit);
}

TEST(PortHistory, ChoosesAnUnusedPortAndThenTheOldest) {
  const std::vector<uint32_t> freed{5, 11, 1, 10, 2};
  auto free = port_span(1, 2).united(port_span(10, 11));
  for (uint64_t random = 0; random < 12; ++random) {
    EXPECT_EQ(least_recent_port(free, freed, random), 11U);
    EXPECT_EQ(least_recent_port(free.united(port_span(12, 12)), freed, random),
              12U);
  }
}

} // namespace
} // namespace agora
