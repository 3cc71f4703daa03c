// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/contract/stored_wording.hpp"

#include <gtest/gtest.h>

namespace agora::stored_wording {
namespace {

using v1::TaskCause;

TEST(StoredWordingTest, FindsTheCauseInAMessage) {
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

TEST(StoredWordingTest, AMasterThatLacksTheCauseStoresTheSameBytes) {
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
} // namespace agora::stored_wording
