// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/isolation/kept_files.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "tests/support/scratch_directory.hpp"

#include <gtest/gtest.h>

namespace agora {

namespace {

class KeptFilesTest : public testing::Test {
protected:
  /// Runs a container that changes a file.
  /// @returns whether it has found the files of an earlier one.
  bool inherits(const std::string& framework, const std::string& image = "one",
                bool discards = false) {
    auto config = std::make_shared<container_config>();
    config->framework = framework;
    config->options.docker_rules.emplace().set_name("/web");
    container_start what;
    what.container = container_id{std::to_string(++count)};
    what.config = config;
    auto own = container_directory(work, what.container.text());
    create_directories(own);
    create_directories(work / image);
    EXPECT_FALSE(kept.take(what, work / image));
    auto is_new = create_directories(own / "upper/changed");
    if (discards)
      kept.disown(what.container);
    kept.put_back(what.container);
    return !is_new;
  }

  scratch_directory scratch;
  std::filesystem::path work = scratch.file("work");
  kept_files kept{work};
  int count = 0;
};

TEST_F(KeptFilesTest, OnlyTheSameFrameworkAndImageInherit) {
  EXPECT_FALSE(inherits("a"));
  EXPECT_FALSE(inherits("b"));
  EXPECT_FALSE(inherits("a", "two"));
  EXPECT_TRUE(inherits("a", "one", true));
  EXPECT_FALSE(inherits("a"));
}

TEST_F(KeptFilesTest, FilesThatNobodyTakesExpire) {
  inherits("a");
  auto now = std::chrono::system_clock::now();
  EXPECT_TRUE(kept.expire(now).empty());
  EXPECT_FALSE(kept.expire(now + 2 * kept_files::lifetime).empty());
  EXPECT_FALSE(inherits("a"));
}

} // namespace

} // namespace agora
