// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/backup/lineage_policy.hpp"
#include "runtime/backup/restore_choice.hpp"

#include <gtest/gtest.h>

#include <random>

namespace agora {
namespace {

class BackupPolicyTest : public testing::Test {
protected:
  /// As the runner does it. Returns the new backup's id.
  std::string store(const std::string& data, uint64_t bytes,
                    uint64_t keep = 9) {
    tagged_backup own{{}, "", "/db", keep};
    own.summary.set_id(std::to_string(++count));
    own.summary.set_seconds(count);
    own.summary.set_lineage(lineage);
    own.summary.set_bytes(bytes);
    (*own.summary.mutable_data_ids())["data"] = data;
    join_lineage(own, all);
    own.least_bytes = least_size(own, all);
    all.push_back(own);
    std::erase_if(all, [ids = expired_backups(all)](const auto& one) {
      return std::ranges::count(ids, one.summary.id()) > 0;
    });
    return own.summary.id();
  }

  std::string chosen(const restore_wish& wish) {
    volume::BackupList list;
    for (const auto& one : all)
      (*list.add_backups() = one.summary).set_is_suspect(is_suspect(one));
    auto found = choose_backup(list, wish, &volume::Backup::id, &warning);
    refusal = found ? "" : text_of(found.error());
    return found ? found->id() : "none";
  }

  tagged_backups all;
  std::string lineage = "a";
  std::string warning;
  std::string refusal;
  int64_t count = 1000;
};

TEST_F(BackupPolicyTest, TheLastGoodBackupOfEachDataStaysAndTheRestIsBounded) {
  for (unsigned seed = 0; seed < 20; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random{seed};
    std::map<std::string, std::string> good;
    all.clear();
    for (int step = 0; step < 60; ++step) {
      auto data = std::to_string(random() % 3);
      auto is_whole = !good.contains(data) || random() % 3 == 0;
      auto id = store(
        data, is_whole ? 10'000 + random() % 5'000 : random() % 2 * 4'000,
        1 + random() % 3);
      if (is_whole)
        good[data] = id;
      for (const auto& entry : good)
        ASSERT_TRUE(std::ranges::any_of(all, [&](const auto& one) {
          return one.summary.id() == entry.second;
        }));
      ASSERT_LE(all.size(), 3U * 2 * 3);
    }
  }
}

TEST_F(BackupPolicyTest, ARehearsalsBackupIsNotTakenForTheOriginals) {
  auto own = store("original", 10);
  store("copy", 10);
  EXPECT_EQ(chosen({{{"data", "v", "original"}}, "a"}), "none");
  EXPECT_EQ(chosen({{{"data", "v", "original", false}}, "a"}), own);
  EXPECT_EQ(chosen({{{"data", "v", "heir-original", false}}, "a"}), own);
  EXPECT_EQ(chosen({{{"data", "v", "third"}}, "b"}), "none");
  EXPECT_EQ(chosen({{{"data", "v", "", false}}, "a"}), "none");
}

TEST_F(BackupPolicyTest, TheLastReservationWithABackupCounts) {
  std::map<std::string, std::string> ids;
  for (const auto* name : {"a", "b", "rehearsal"}) {
    lineage = name;
    ids[name] = store(name, 10);
  }
  EXPECT_EQ(chosen({.volumes = {{"data", "v", "", false}},
                    .lineage = "a",
                    .reservations = {"a", "b", "c"}}),
            ids["b"]);
}

TEST_F(BackupPolicyTest, RefusesIfOnlyOtherDataIsOldEnough) {
  auto other = store("copy", 10);
  auto own = store("original", 10);
  restore_wish wish{.volumes = {{"data", "v", "original"}}, .until = count};
  EXPECT_EQ(chosen(wish), own);
  EXPECT_EQ(warning, "");
  wish.until = count - 1;
  EXPECT_EQ(chosen(wish), "none");
  EXPECT_TRUE(refusal.contains(other) && refusal.contains(own)) << refusal;
  wish.backup = other;
  EXPECT_EQ(chosen(wish), other);
}

TEST_F(BackupPolicyTest, VolumesAreMatchedByIdentityBeforeTheirPaths) {
  using sources = std::map<std::string, std::string>;
  volume::Backup backup;
  for (const auto* name : {"a", "b"}) {
    backup.add_volumes(name);
    (*backup.mutable_data_ids())[name] = std::string{"of-"} + name;
  }
  EXPECT_EQ(*match_volumes(
              backup, {{"b", "0", "of-a"}, {"a", "1", "of-b"}, {"c", "2"}}),
            (sources{{"0", "a"}, {"1", "b"}}));
  EXPECT_FALSE(match_volumes(backup, {{"a", "0"}, {"c", "1", "other"}}));
  EXPECT_FALSE(match_volumes(backup, {{"c", "0"}, {"d", "1"}}));
}

} // namespace
} // namespace agora
