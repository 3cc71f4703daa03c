// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/contract/older_wording.hpp"

#include <gtest/gtest.h>

namespace agora::older_wording {
namespace {

using v1::TaskCause;

TEST(OlderWordingTest, AFailedRollbackIsNoRollback) {
  const auto* failed = "its deadline has passed, and it cannot be rolled back";
  EXPECT_TRUE(means(codes::rollback_failed, failed));
  EXPECT_FALSE(means(codes::rolled_back, failed));
  EXPECT_TRUE(means(codes::rolled_back, "rolled back at its deadline"));
  EXPECT_TRUE(means(codes::rolled_back, "superseded by a rollback"));
  EXPECT_FALSE(means(codes::rolled_back, "superseded by a forced change"));
}

TEST(OlderWordingTest, ACodeWinsOverTheText) {
  EXPECT_FALSE(means(codes::rolled_back, "rolled back", codes::cancelled));
  auto error = codes::error(errc::not_found, codes::unknown_request, "new");
  EXPECT_TRUE(means(codes::unknown_request, error));
  EXPECT_EQ(describe(error), "not_found: new");
  EXPECT_TRUE(
    means(codes::unknown_request, fail(errc::not_found, "URI not found")));
  EXPECT_FALSE(means(codes::unknown_request, status{}));
}

TEST(OlderWordingTest, FindsTheCauseInAMessage) {
  auto cause = cause_in(
    "init step 1 (x) was terminated by signal 9: it exceeded its memory limit");
  EXPECT_EQ(cause.step(), TaskCause::INIT);
  EXPECT_EQ(cause.kind(), TaskCause::OUT_OF_MEMORY);
  EXPECT_EQ(cause.signal(), 9);
  cause = cause_in("cannot pull image x: manifest unknown");
  EXPECT_EQ(cause.step(), TaskCause::PULL);
  EXPECT_EQ(cause.kind(), TaskCause::IMAGE_MISSING);
  EXPECT_EQ(cause_in("command exited with status 127").exit_code(), 127);
  EXPECT_EQ(cause_in("port 80 is held by another process").kind(),
            TaskCause::PORT_TAKEN);
  EXPECT_EQ(cause_in("anything else").ByteSizeLong(), 0U);
}

TEST(OlderWordingTest, FindsWhatIsWithheld) {
  EXPECT_EQ(withheld_in("for another 5 s; not offered: x"), "not offered: x");
  EXPECT_EQ(withheld_in("for another 5 s"), "");
}

TEST(OlderWordingTest, AMasterThatLacksTheCauseStoresTheSameBytes) {
  v1::TaskStatus older;
  older.set_state(v1::TASK_FAILED);
  older.set_stderr_bytes(1);
  auto newer = older;
  *newer.mutable_cause() = cause_in("command exited with status 3");
  older.mutable_unknown_fields()->AddLengthDelimited(
    v1::TaskStatus::kCauseFieldNumber, newer.cause().SerializeAsString());
  EXPECT_EQ(older.SerializeAsString(), newer.SerializeAsString());
}

} // namespace
} // namespace agora::older_wording
