// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// Properties of a store with a random history whose files were copied badly.
#include "storage/journal/errno_failure.hpp"
#include "storage/store/recovery/wal_verifier.hpp"
#include "storage/store/rocksdb_store.hpp"
#include "tests/support/scratch_directory.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <random>
#include <set>
#include <string>

namespace agora {
namespace {

namespace fs = std::filesystem;

/// The parameter is the seed.
class IncompleteCopyTest : public testing::TestWithParam<unsigned> {
protected:
  using contents = std::map<std::string, std::string>;

  contents read_files() const {
    contents files;
    for (const auto& file : fs::recursive_directory_iterator{path_})
      if (file.is_regular_file())
        files[file.path()] = *read_stored_file(file.path());
    return files;
  }

  void write_files(const contents& files) const {
    fs::remove_all(path_);
    fs::create_directories(path_ + "/db");
    for (const auto& [name, bytes] : files)
      std::ofstream{name, std::ios::binary} << bytes;
  }

  write_batch random_write() {
    write_batch batch;
    auto key = std::to_string(random_() % 200);
    if (auto kind = random_() % 4; kind == 0) {
      batch.erase(key);
      acknowledged_.erase(key);
    } else if (kind == 1) {
      batch.erase_range(key, key + '5');
      acknowledged_.erase(acknowledged_.lower_bound(key),
                          acknowledged_.lower_bound(key + '5'));
    } else {
      acknowledged_[key] = std::string(random_() % 20'000, 'v');
      batch.put(key, acknowledged_[key]);
    }
    return batch;
  }

  /// Opens the store, writes, and stops it cleanly. 15 writes fill a buffer.
  void run(size_t writes) {
    rocksdb_settings settings;
    settings.write_buffer_bytes = size_t{64} << 10U;
    auto opened = open_rocksdb_store(path_, settings);
    ASSERT_TRUE(opened) << describe(opened.error());
    marker_while_open_ = *read_stored_file(marker_);
    for (size_t i = 0; i < writes; ++i)
      ASSERT_FALSE((*opened)->write_now(random_write()));
  }

  /// Expects every acknowledged write, or a refusal that changes nothing.
  /// @returns the refusal.
  status open_copy(const contents& files) const {
    write_files(files);
    status refusal;
    for (auto open : {open_rocksdb_store_to_read, open_rocksdb_store}) {
      auto opened = open(path_, {});
      refusal = opened ? status{} : opened.error();
      // Not EXPECT_EQ, which would print all bytes.
      if (opened)
        EXPECT_TRUE(read_keys(**opened) == acknowledged_) << "writes are lost";
      else
        EXPECT_TRUE(read_files() == files) << describe(refusal);
    }
    return refusal;
  }

  static contents read_keys(const store& from) {
    contents found;
    EXPECT_FALSE(from.scan({}, {}, [&](auto key, auto value) {
      found.emplace(key, value);
      return visit::more;
    }));
    return found;
  }

  std::string newest_log() const {
    return list_logs(path_ + "/db")->back();
  }

  scratch_directory scratch_;
  std::string path_ = scratch_.file("data");
  std::string marker_ = path_ + "/AGORA";
  std::string marker_while_open_;
  std::mt19937 random_{GetParam()};
  contents acknowledged_;
};

TEST_P(IncompleteCopyTest, HasEveryWriteOrIsRefusedUnchanged) {
  run(40);
  run(size_t{GetParam() % 3} * 12);
  const auto whole = read_files();
  ASSERT_FALSE(open_copy(whole));
  for (const auto& [name, bytes] : whole) {
    SCOPED_TRACE(name);
    auto files = whole;
    files.erase(name);
    static_cast<void>(open_copy(files));
    if (bytes.empty())
      continue;
    for (auto size :
         std::set<size_t>{0, random_() % bytes.size(), bytes.size() - 1}) {
      SCOPED_TRACE(size);
      files[name] = bytes.substr(0, size);
      static_cast<void>(open_copy(files));
    }
  }
}

// As a tool leaves it that allocates each file before it copies.
TEST_P(IncompleteCopyTest, RefusesALogOfZeros) {
  run(3);
  auto files = read_files();
  auto& log = files.at(newest_log());
  log.assign(log.size(), '\0');
  EXPECT_EQ(code_of(open_copy(files)), errc::store_corrupt);
}

// A crash during a start or a stop leaves an older marker, and so does a
// release that knows no seals.
TEST_P(IncompleteCopyTest, OpensWithEveryEarlierSeal) {
  std::set<std::string> markers;
  for (const size_t writes : {2, 0, 30, 1, 1}) {
    run(writes);
    markers.insert({marker_while_open_, *read_stored_file(marker_)});
  }
  auto files = read_files();
  files[marker_ + ".draft"] = "format 3\nki";
  for (const auto& marker : markers) {
    files[marker_] = marker;
    EXPECT_FALSE(open_copy(files)) << marker;
  }
}

TEST_P(IncompleteCopyTest, ShortenedManifestCostsNoTableWithoutASeal) {
  run(20);
  auto outdated = marker_while_open_;
  run(50);
  auto files = read_files();
  files[marker_] = outdated;
  auto& manifest = files.at(path_ + "/db/" + *current_manifest(path_ + "/db"));
  std::string refusals;
  while (!manifest.empty()) {
    manifest.resize(manifest.size() - 1 - random_() % 40 % manifest.size());
    SCOPED_TRACE(manifest.size());
    if (auto refusal = open_copy(files))
      refusals += text_of(refusal);
  }
  EXPECT_THAT(refusals, testing::HasSubstr("it was shortened"));
}

INSTANTIATE_TEST_SUITE_P(Seeds, IncompleteCopyTest, testing::Range(0U, 3U));

} // namespace
} // namespace agora
