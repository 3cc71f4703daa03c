// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/node/command_line.hpp"
#include "runtime/node/config_file.hpp"
#include "tests/support/scratch_directory.hpp"

#include <gmock/gmock.h>

#include <fstream>

namespace agora {
namespace {

using namespace std::chrono_literals;

class SpellingsTest : public testing::Test {
protected:
  SpellingsTest() {
    line.option("--kill-grace", grace, "");
    line.option("--resources", text, "");
    line.option("--mem", mem, "");
    line.option("--master", masters, "");
    line.option("--own_name", own, "");
    line.accept_config_file();
    line.on_run([] {
      return 0;
    });
  }

  std::string error_of(const std::vector<std::string>& words) {
    return line.parse(words, {}).error;
  }

  std::string saved(const std::string& content) {
    std::ofstream{scratch.file("saved")} << content;
    return scratch.file("saved");
  }

  scratch_directory scratch;
  command_line line{"sample", ""};
  std::chrono::milliseconds grace{};
  std::string text;
  std::string own;
  memory_size mem;
  std::vector<node_address> masters;
};

TEST_F(SpellingsTest, DurationsOfMesosAreRead) {
  for (const auto* written : {"120secs", "2mins", "2 min", "1min 60Secs"})
    EXPECT_EQ(parse_duration(written), std::chrono::nanoseconds{120s})
      << written;
  EXPECT_EQ(parse_duration("1weeks1days1.5hrs"),
            std::chrono::nanoseconds{193h + 30min});
  for (const auto* unclear : {"5", "5M", "5 min mins", "5 ", "secs"})
    EXPECT_FALSE(parse_duration(unclear)) << unclear;
}

TEST_F(SpellingsTest, MemoryWithoutAUnitIsMebibytes) {
  for (const auto* written : {"32", "32MiB", "32 mib", "32Mi", "32.0"}) {
    mem = {};
    EXPECT_EQ(error_of({"--mem", written}), "");
    EXPECT_EQ(mem.bytes, 32U << 20) << written;
  }
  EXPECT_THAT(error_of({"--mem", "32M"}), testing::HasSubstr("such as 64MiB"));
}

TEST_F(SpellingsTest, MastersMayBeUrlsOrInAFile) {
  const std::vector<node_address> both{{"a", 1}, {"::1", 2}};
  for (const auto& written : std::vector<std::string>{
         "http://a:1/, mesos://[::1]:2", "master@a:1,[::1]:2",
         "file://" + saved("# masters\r\na:1\r\n[::1]:2\r\n")}) {
    masters.clear();
    EXPECT_EQ(error_of({"--master", written}), "");
    EXPECT_EQ(masters, both) << written;
  }
  EXPECT_THAT(error_of({"--master", "zk://a:2181,b:2181/mesos"}),
              testing::HasSubstr("no ZooKeeper"));
  EXPECT_THAT(error_of({"--master", "https://a:1"}),
              testing::HasSubstr("7050"));
}

TEST_F(SpellingsTest, FlagsMayHaveUnderscores) {
  EXPECT_EQ(error_of({"--kill_grace=5secs", "--own_name", "a_b"}), "");
  EXPECT_EQ(grace, 5s);
  EXPECT_EQ(own, "a_b");
}

TEST_F(SpellingsTest, ConfigFileMayHaveCommentsAndUpperCaseNames) {
  EXPECT_EQ(
    error_of({"--config", saved("\xEF\xBB\xBFKILL_GRACE = 2mins\r"
                                "Resources = cpus:2;mem:512  # small\r"
                                "own_name = \"a # b\" # it's \"one\"\r")}),
    "");
  EXPECT_EQ(grace, 2min);
  EXPECT_EQ(text, "cpus:2;mem:512");
  EXPECT_EQ(own, "a # b");
  EXPECT_EQ(parse_config("a = b#c", "")->at(0).value, "b#c");
}

TEST_F(SpellingsTest, SemicolonSeparatesItemsButBeginsNoComment) {
  EXPECT_EQ(parse_config("a = b:1 ; c:2", "")->at(0).value, "b:1 ; c:2");
  EXPECT_FALSE(parse_config("a = /log ; the log", ""));
}

TEST_F(SpellingsTest, TwoSpellingsOfOneSettingAreRefused) {
  EXPECT_THAT(error_of({"--config", saved("mem = 1\nMEM = 2\n")}),
              testing::HasSubstr("stands in line 1 already"));
}

TEST_F(SpellingsTest, CommentThatIsPartOfAnExistingPathIsRefused) {
  std::filesystem::create_directory(scratch.file("disk #2"));
  EXPECT_THAT(
    error_of({"--config", saved("own_name = " + scratch.file("disk #2"))}),
    testing::HasSubstr("put the value in quotes"));
}

} // namespace
} // namespace agora
