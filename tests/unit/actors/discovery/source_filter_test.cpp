// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/source_filter.hpp"
#include "tests/support/scratch_directory.hpp"

#include <gtest/gtest.h>

#include <fstream>

namespace agora::discovery {
namespace {

TEST(SourceFilter, RefusesOnlyWhereAnAgentHasLeftAList) {
  const scratch_directory directory;
  const std::filesystem::path list = directory.file("list");
  std::ofstream{list} << "10.0.0.0/24\n";
  EXPECT_TRUE(source_filter{list}.admits("10.0.0.1"));
  EXPECT_FALSE(source_filter{list}.admits("10.0.1.1"));
  // Unlike modes, these two stop root too: a list that cannot be read, and a
  // path that cannot be followed.
  EXPECT_FALSE(source_filter{directory.path()}.admits("10.0.0.1"));
  EXPECT_TRUE(source_filter{list / "below"}.admits("127.0.0.1"));
}

} // namespace
} // namespace agora::discovery
