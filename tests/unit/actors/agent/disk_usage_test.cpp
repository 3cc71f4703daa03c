// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/isolation/disk_usage.hpp"

#include <gtest/gtest.h>
#include <sys/stat.h>

namespace agora {
namespace {

TEST(DiskUsageTest, AFileThatGetsANameDuringTheScanCountsOnce) {
  struct stat directory {};
  struct stat file {};
  ASSERT_EQ(::stat(AGORA_AGENT_FIXTURES, &directory), 0);
  ASSERT_EQ(::stat(AGORA_AGENT_FIXTURES "unlinked-1.record", &file), 0);
  if (file.st_dev != directory.st_dev)
    GTEST_SKIP() << "the sources are on an overlay";
  deleted_files deleted;
  deleted[{directory.st_dev, directory.st_ino}][{file.st_dev, file.st_ino}]
    = static_cast<uint64_t>(file.st_blocks) * 512;
  EXPECT_EQ(disk_usage(AGORA_AGENT_FIXTURES, deleted),
            disk_usage(AGORA_AGENT_FIXTURES));
}

} // namespace
} // namespace agora
