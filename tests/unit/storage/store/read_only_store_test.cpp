// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/store/data_directory.hpp"
#include "storage/store/rocksdb_store.hpp"
#include "tests/support/scratch_directory.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <map>

namespace agora {
namespace {

using testing::HasSubstr;
namespace fs = std::filesystem;

class ReadOnlyStore : public testing::Test {
protected:
  /// A directory with one key, which is in the write-ahead log only.
  void make() {
    auto made = open_rocksdb_store(path_);
    ASSERT_TRUE(made) << describe(made.error());
    write_batch batch;
    batch.put("key", "value");
    ASSERT_FALSE((*made)->write_now(std::move(batch)));
  }

  /// Every file with its contents.
  std::map<std::string, std::string> files() const {
    std::map<std::string, std::string> all;
    for (auto& one : fs::recursive_directory_iterator{path_})
      if (one.is_regular_file()) {
        std::ifstream in{one.path(), std::ios::binary};
        all[one.path()].assign(std::istreambuf_iterator<char>{in}, {});
      }
    return all;
  }

  errc refusal() const {
    auto opened = open_rocksdb_store_to_read(path_);
    EXPECT_FALSE(opened);
    EXPECT_THAT(text_of(opened.error()), HasSubstr(path_));
    return code_of(opened.error());
  }

  scratch_directory scratch_;
  std::string path_ = scratch_.file("data");
};

TEST_F(ReadOnlyStore, ReadsAndChangesNothing) {
  make();
  auto before = files();
  {
    auto opened = open_rocksdb_store_to_read(path_);
    ASSERT_TRUE(opened) << describe(opened.error());
    EXPECT_EQ(**(*opened)->get("key"), "value");
    EXPECT_EQ(**(*(*opened)->view())->get("key"), "value");
    write_batch batch;
    batch.put("key", "other");
    EXPECT_EQ(code_of((*opened)->submit(std::move(batch), 1)),
              errc::permission_denied);
    EXPECT_EQ(code_of((*opened)->write_now({})), errc::permission_denied);
    EXPECT_TRUE(open_rocksdb_store_to_read(path_))
      << "several may look at the same time";
    EXPECT_EQ(code_of(open_rocksdb_store(path_).error()), errc::store_locked);
  }
  EXPECT_EQ(files(), before);
  EXPECT_TRUE(open_rocksdb_store(path_));
}

TEST_F(ReadOnlyStore, RefusesWhatIsInUseMissingOrSomebodyElses) {
  EXPECT_EQ(refusal(), errc::not_found);
  EXPECT_FALSE(fs::exists(path_)) << "nothing is made";
  fs::create_directory(path_);
  EXPECT_EQ(refusal(), errc::store_foreign);
  EXPECT_TRUE(fs::is_empty(path_));
  ASSERT_TRUE(data_directory::claim(path_, "master"));
  EXPECT_EQ(refusal(), errc::store_foreign) << "there is no database yet";
  fs::remove_all(path_);
  auto used = open_rocksdb_store(path_);
  ASSERT_TRUE(used);
  EXPECT_EQ(refusal(), errc::store_locked);
  used->reset();
  EXPECT_TRUE(open_rocksdb_store_to_read(path_));
  rocksdb_settings of_agent;
  of_agent.kind = "agent";
  EXPECT_EQ(code_of(open_rocksdb_store_to_read(path_, of_agent).error()),
            errc::store_foreign);
}

TEST_F(ReadOnlyStore, RefusesDamage) {
  make();
  for (auto& one : fs::directory_iterator{path_ + "/db"})
    if (one.path().extension() == ".log") {
      std::fstream disk{one.path(),
                        std::ios::in | std::ios::out | std::ios::binary};
      disk.seekp(12);
      disk.put('\x7f');
    }
  EXPECT_EQ(refusal(), errc::store_corrupt);
}

} // namespace
} // namespace agora
