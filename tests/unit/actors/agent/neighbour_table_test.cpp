// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/kernel/neighbour_table.hpp"

#include <gmock/gmock.h>

namespace agora::network {

namespace {

TEST(NeighbourTableTest, CountsTasksAndOnlyTheMachinesOfItsSegment) {
  const neighbour_table table{1024, {0x0a000000, 16}};
  std::vector<peer_node> peers(900, {"near", {}, 0x0a000001});
  peers.resize(1700, {"routed", {}, 0x0a010001});
  EXPECT_FALSE(find_neighbour_problem(table, peers, 10));
  EXPECT_FALSE(find_neighbour_problem({0, table.segment}, peers, 11));
  auto problem = find_neighbour_problem(table, peers, 11);
  ASSERT_TRUE(problem);
  EXPECT_THAT(problem->text(), ::testing::HasSubstr("can need 922"));
  EXPECT_THAT(problem->remedy(), ::testing::HasSubstr("gc_thresh3=8192"));
}

} // namespace

} // namespace agora::network
