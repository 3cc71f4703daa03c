// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/backup/backup_draft.hpp"
#include "storage/backup/backup_schedule.hpp"
#include "storage/backup/raise_gate.hpp"
#include "tests/support/scratch_directory.hpp"
#include "tests/unit/storage/inspection/copied_log.hpp"

#include <gmock/gmock.h>

#include <fstream>

namespace agora::backup {
namespace {

namespace fs = std::filesystem;
using namespace std::chrono_literals;
using testing::ElementsAre;

class BackupDirectoryTest : public testing::Test {
protected:
  BackupDirectoryTest() {
    cluster_state state;
    write_batch changes;
    uint64_t index = 0;
    for (const auto& command : some_commands(5))
      EXPECT_TRUE(state.apply({++index, 3, command}, changes));
    EXPECT_FALSE(state.for_each_record([&](auto key, auto value) {
      auto& part = parts.emplace_back();
      part.set_cluster_id("c1u57e12");
      part.mutable_last()->set_term(3);
      part.mutable_last()->set_index(index);
      auto& record = *part.add_records();
      record.set_key(std::string{key});
      record.set_value(std::string{value});
      return status{};
    }));
    parts.back().set_complete(true);
    limit_disk(1'000'000);
  }

  backup_directory directory(const std::string& member = "m1") const {
    return {options, "c1u57e12", member};
  }

  result<stored_backup> add(const std::string& member = "m1") {
    auto draft = directory(member).begin(now += 1h);
    if (!draft)
      return draft.error();
    for (const auto& part : parts)
      if (auto bad = (*draft)->append(part))
        return bad;
    if (parts.empty() || !parts.back().complete())
      return fail(errc::timeout, "no answer");
    auto made = (*draft)->finish();
    if (made) {
      EXPECT_FALSE(directory(member).rotate());
    }
    return made;
  }

  errc failure() {
    auto made = add();
    return made ? errc::none : code_of(made.error());
  }

  std::vector<uint64_t> kept() const {
    std::vector<uint64_t> numbers;
    auto all = directory().list();
    for (const auto& one : *all)
      numbers.push_back(one.sequence);
    return numbers;
  }

  /// The disk holds `bytes` besides its reserve.
  void limit_disk(uint64_t bytes) {
    options.space = [bytes](const fs::path& path) {
      auto available = 1'000'000 + bytes;
      for (const auto& file : fs::directory_iterator{path})
        available -= file.file_size();
      return fs::space_info{5'000'000, available, available};
    };
  }

  static void damage(const stored_backup& file) {
    std::fstream{file.path}.seekp(static_cast<std::streamoff>(file.bytes / 2))
      << "damage";
  }

  scratch_directory scratch;
  directory_options options{scratch.file("backups"), 3};
  std::vector<session::BackupPart> parts;
  wall_time now{1'000h};
};

TEST_F(BackupDirectoryTest, KeepsTheNewestWhileTheClockGoesBack) {
  for (int i = 0; i < 11; ++i, now -= 5h)
    ASSERT_EQ(failure(), errc::none);
  EXPECT_THAT(kept(), ElementsAre(9, 10, 11));
}

TEST_F(BackupDirectoryTest, DeletesOnlyItsOwnFiles) {
  options.keep = 1;
  auto own = add()->path;
  ASSERT_EQ(own.filename(), "19700211T170000Z-c1u57e12-m1-1.backup");
  auto other = add("m12")->path.string();
  const std::vector<fs::path> copies{
    own.string() + ".keep", other + ".partial", options.path / "x",
    options.path / ("0" + own.filename().string())};
  for (const auto& copy : copies)
    fs::copy(own, copy);
  fs::copy(own, own.string() + ".partial");
  ASSERT_TRUE(add());
  EXPECT_FALSE(fs::exists(own));
  EXPECT_FALSE(fs::exists(own.string() + ".partial"));
  EXPECT_TRUE(fs::exists(other));
  for (const auto& copy : copies)
    EXPECT_TRUE(fs::exists(copy)) << copy;
}

TEST_F(BackupDirectoryTest, FailureLeavesOnlyTheOlderBackup) {
  options.keep = 1;
  ASSERT_TRUE(add());
  parts.back().mutable_records(0)->set_value("\xff no record");
  EXPECT_EQ(failure(), errc::store_corrupt);
  parts.pop_back();
  EXPECT_EQ(failure(), errc::timeout);
  EXPECT_THAT(kept(), ElementsAre(1));
  EXPECT_EQ(std::distance(fs::directory_iterator{options.path}, {}), 1);
}

TEST_F(BackupDirectoryTest, DamagedBackupDoesNotCountAtAnySize) {
  ASSERT_TRUE(add());
  auto first = now;
  damage(*add());
  EXPECT_EQ(directory().newest_intact().value().made, first);
  options.loaded_bytes = 0;
  EXPECT_EQ(directory().newest_intact().value().made, first);
}

TEST_F(BackupDirectoryTest, SmallDiskKeepsFewer) {
  limit_disk(2 * add()->bytes);
  for (int i = 0; i < 3; ++i)
    ASSERT_EQ(failure(), errc::none);
  EXPECT_THAT(kept(), ElementsAre(3, 4));
}

TEST_F(BackupDirectoryTest, FullDiskDeletesNothingInVain) {
  ASSERT_TRUE(add());
  limit_disk(2 * add()->bytes - 1);
  EXPECT_EQ(failure(), errc::store_full);
  EXPECT_THAT(kept(), ElementsAre(1, 2));
}

TEST_F(BackupDirectoryTest, FullDiskKeepsTheLastIntactBackup) {
  limit_disk(2 * add()->bytes);
  damage(*add());
  EXPECT_EQ(failure(), errc::store_full);
  EXPECT_THAT(kept(), ElementsAre(1, 2));
}

TEST(BackupScheduleTest, FollowsTheNewestBackup) {
  const wall_time now{1'000h};
  schedule_status state;
  EXPECT_EQ(schedule_metrics(state, now).size(), 1U);
  state.interval = 1h;
  state.started = now - 5s;
  EXPECT_EQ(time_until_due(state, now), 0s);
  EXPECT_EQ(schedule_metrics(state, now).at("master/backup_age_secs"), 5);
  state.newest = now - 10min;
  EXPECT_EQ(schedule_metrics(state, now).at("master/backup_age_secs"), 600);
  EXPECT_EQ(time_until_due(state, now), 50min);
  EXPECT_EQ(time_until_due(state, now + 9h), 0s);
  EXPECT_EQ(time_until_due(state, now - 9h), 0s);
}

TEST(BackupScheduleTest, RetriesWithinTheInterval) {
  EXPECT_EQ(retry_pause(1h, 0), 1min);
  EXPECT_EQ(retry_pause(1h, 3), 3min);
  EXPECT_EQ(retry_pause(1h, 1'000), 15min);
  EXPECT_EQ(retry_pause(5s, 3), 5s);
}

TEST(RaiseGateTest, OpensOnlyForAFreshBackupOfThatVersion) {
  raise_gate gate;
  raise_gate::time_point now;
  EXPECT_FALSE(gate.ask(17, now));
  gate.finish(fail(errc::store_full, "full"), now);
  EXPECT_FALSE(gate.ask(17, now));
  EXPECT_EQ(gate.problem(now), "full");
  EXPECT_EQ(gate.order(), 0U);
  EXPECT_FALSE(gate.ask(17, now += raise_gate::retry_interval));
  EXPECT_EQ(gate.order(), 17U);
  gate.finish({}, now);
  EXPECT_TRUE(gate.ask(17, now));
  EXPECT_FALSE(gate.ask(18, now));
  EXPECT_FALSE(gate.ask(17, now + raise_gate::outcome_lifetime));
}

} // namespace
} // namespace agora::backup
