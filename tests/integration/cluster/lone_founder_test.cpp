// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

// A master that is told to found, and of no peers, asks nobody before it does:
// it must never be one of several. Real processes.
#include "tests/integration/cluster/two_masters_fixture.hpp"

#include <gmock/gmock.h>

namespace agora {
namespace {

using testing::HasSubstr;
using testing::Not;

using LoneFounderTest = two_masters_fixture;

TEST_F(LoneFounderTest, TakesOthersInOnlyOnceItIsNotToldToFound) {
  start_master();
  start_second();
  auto refused = add_second();
  ASSERT_EQ(refused.code, 1);
  EXPECT_THAT(refused.err, HasSubstr("without --bootstrap"));
  EXPECT_THAT(agora({"masters"}).out, Not(HasSubstr(second_address())));
  take_bootstrap_away();
  auto added = add_second();
  EXPECT_EQ(added.code, 0) << added.err;
  expect_all_agree();
}

TEST_F(LoneFounderTest, DoesNotStartAsOneOfSeveral) {
  start_master();
  take_bootstrap_away();
  start_second();
  ASSERT_EQ(add_second().code, 0);
  kill_master();
  child_process as_at_first{{program("agorad"), "master", "--bootstrap",
                             "--work-dir", file("master"), "--listen",
                             "127.0.0.1:0"}};
  ASSERT_EQ(as_at_first.wait(std::chrono::seconds{30}), 2);
  EXPECT_THAT(as_at_first.err(), HasSubstr("without --bootstrap"));
  // Who asks the others first may keep the flag.
  start_master({"--bootstrap", "--peers",
                "1=" + master_address() + ",2=" + second_address()});
  expect_all_agree();
}

} // namespace
} // namespace agora
