// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// Data directories of formats 1 and 2, as `store_process` left them on SIGKILL.
#include "storage/store/rocksdb_store.hpp"
#include "tests/integration/storage/store_command.hpp"
#include "tests/support/scratch_directory.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

namespace agora {
namespace {

using testing::HasSubstr;

class StoreMigrationTest : public testing::Test {
protected:
  using content = std::map<std::string, std::string>;

  /// Format 2 has 25,565 keys in tables. Only its journal has the shorter
  /// values of the first 300.
  static content second_format() {
    content all;
    for (size_t n = 1; n <= 25'565; ++n)
      all["key" + std::to_string(1'000'000 + n).substr(1)]
        = std::string(n <= 300 ? 20 : 100, 'v');
    return all;
  }

  std::string shell(const std::string& command) const {
    auto ran = run_shell("cd " + scratch_.path() + " && " + command);
    EXPECT_EQ(ran.status, 0) << command << ": " << ran.output;
    return ran.output;
  }

  /// Into `data`, with a copy in `old`.
  void unpack(const std::string& archive = "second_format.tar.xz") const {
    shell("rm -rf old data && mkdir old && tar -C old --strip-components=1 "
          "-xf " AGORA_OLD_FORMATS "/"
          + archive + " && cp -r old data");
  }

  content read(decltype(&open_rocksdb_store) open = open_rocksdb_store) const {
    content all;
    auto opened = open(path_, {});
    if (!opened)
      return {{"error", describe(opened.error())}};
    EXPECT_FALSE((*opened)->scan("", {}, [&](auto key, auto value) {
      all.emplace(key, value);
      return visit::more;
    }));
    return all;
  }

  void put(const std::string& key, const std::string& value) const {
    auto opened = open_rocksdb_store(path_);
    ASSERT_TRUE(opened) << describe(opened.error());
    write_batch batch;
    batch.put(key, value);
    ASSERT_FALSE((*opened)->write_now(std::move(batch)));
  }

  void expect_migrated() const {
    EXPECT_THAT(shell("test ! -e data/journal && cat data/AGORA"),
                HasSubstr("format 3"));
  }

  scratch_directory scratch_;
  std::string path_ = scratch_.file("data");
};

TEST_F(StoreMigrationTest, TheFirstFormatOpens) {
  unpack("first_format.tar");
  EXPECT_EQ(read().size(), 5U);
  put("new", "value");
  EXPECT_EQ(read().size(), 6U);
  expect_migrated();
}

TEST_F(StoreMigrationTest, AJournalIsReadWithoutAChange) {
  unpack();
  EXPECT_TRUE(read(open_rocksdb_store_to_read) == second_format());
  shell("diff -r old data");
}

TEST_F(StoreMigrationTest, AJournalIsReplayedAndRemoved) {
  unpack();
  EXPECT_TRUE(read() == second_format());
  expect_migrated();
  EXPECT_TRUE(read() == second_format());
}

TEST_F(StoreMigrationTest, ContinuesIfInterruptedBeforeTheFormatChanged) {
  unpack();
  read();
  shell("cp -r old/AGORA old/journal data");
  EXPECT_TRUE(read() == second_format());
  expect_migrated();
}

TEST_F(StoreMigrationTest, ALeftoverJournalUndoesNothing) {
  unpack();
  put("key000001", "newer");
  shell("cp -r old/journal data");
  EXPECT_EQ(read(open_rocksdb_store_to_read)["key000001"], "newer");
  EXPECT_EQ(read()["key000001"], "newer");
  expect_migrated();
}

TEST_F(StoreMigrationTest, SurvivesAKillAtAnyMoment) {
  for (auto milliseconds = 10; milliseconds < 100; milliseconds += 6) {
    unpack();
    run_shell("timeout -s KILL 0.0" + std::to_string(milliseconds)
              + " " AGORA_STORE_PROCESS " count " + path_ + "; flock " + path_
              + " true");
    ASSERT_TRUE(read() == second_format()) << milliseconds;
  }
}

TEST_F(StoreMigrationTest, ADamagedOrMissingJournalIsRefusedWithoutAChange) {
  for (const std::string damage :
       {"rm journal/*",
        "printf x | dd of=$(ls journal/* | tail -n 1) bs=1 seek=25 "
        "conv=notrunc"}) {
    unpack();
    shell("cd old && " + damage + " && cp -r . ../damaged && rm -r ../data"
          + " && mv ../damaged ../data");
    EXPECT_THAT(read()["error"], HasSubstr(path_ + "/journal")) << damage;
    shell("diff -r old data");
  }
}

} // namespace
} // namespace agora
