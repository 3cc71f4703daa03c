// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/checkpoint/agent_checkpoint.hpp"
#include "actors/agent/checkpoint/checkpoint_journal.hpp"
#include "storage/store/memory_store.hpp"

#include <gtest/gtest.h>

#include <map>
#include <random>

namespace agora {

namespace {

class CheckpointJournalTest : public ::testing::Test {
protected:
  /// Sandboxes by task.
  using task_map = std::map<std::string, std::string>;

  write_batch put(const std::string& task, const std::string& sandbox) const {
    checkpoint::TaskCheckpoint record;
    record.set_container_id(task);
    record.set_sandbox(sandbox);
    write_batch batch;
    batch.put(keys.tasks() + task, record.SerializeAsString());
    return batch;
  }

  write_batch erase(const std::string& task) const {
    write_batch batch;
    batch.erase(keys.tasks() + task);
    return batch;
  }

  void append(write_batch changes) {
    for (auto& batch : journal.append(std::move(changes)))
      ASSERT_FALSE(disk.write_now(std::move(batch)));
  }

  task_map recovered() const {
    task_map tasks;
    auto all = load_agent_checkpoint(disk, keys);
    for (const auto& task : all->tasks)
      tasks[task.container_id()] = task.sandbox();
    return tasks;
  }

  memory_store disk{memory_store::mode::manual, {}, "agent"};
  checkpoint_keys keys{"agent/"};
  checkpoint_journal journal = *checkpoint_journal::open(disk, keys);
};

TEST_F(CheckpointJournalTest, ShortTaskNeverGetsAKey) {
  append(put("t", "here"));
  EXPECT_EQ(recovered(), (task_map{{"t", "here"}}));
  append(erase("t"));
  auto fold = journal.fold();
  ASSERT_EQ(fold.operations().size(), 1U);
  EXPECT_EQ(fold.operations()[0].what, write_operation::kind::erase_range);
}

TEST_F(CheckpointJournalTest, OlderReleasesCannotReadPastARecord) {
  append(put("t", "here"));
  append(erase("t"));
  int refused = 0;
  EXPECT_FALSE(disk.scan(keys.statuses(), {}, [&](auto, auto value) {
    if (!checkpoint::PendingStatus{}.ParseFromString(std::string{value}))
      ++refused;
    return visit::more;
  }));
  EXPECT_EQ(refused, 2);
}

TEST_F(CheckpointJournalTest, DamagedRecordIsAnError) {
  write_batch damage;
  damage.put(keys.journal() + "12345678", "x");
  ASSERT_FALSE(disk.write_now(std::move(damage)));
  EXPECT_EQ(code_of(load_agent_checkpoint(disk, keys).error()),
            errc::store_corrupt);
  EXPECT_FALSE(checkpoint_journal::open(disk, keys));
}

TEST_F(CheckpointJournalTest, FoldsByItselfAtItsLimit) {
  const std::string value(checkpoint_journal::bytes_limit / 10, 'x');
  for (int i = 0; i < 10; ++i)
    append(put("t", value));
  EXPECT_TRUE(*disk.get(keys.tasks() + "t"));
}

TEST_F(CheckpointJournalTest, RecoveryFindsAllChangesAfterAnyStep) {
  task_map expected;
  for (uint32_t seed = 1; seed <= 300; ++seed) {
    std::mt19937 random{seed};
    auto task = std::to_string(random() % 4);
    if (auto step = random() % 8; step == 0) {
      ASSERT_FALSE(disk.write_now(journal.fold()));
    } else if (step == 1) {
      journal = *checkpoint_journal::open(disk, keys);
    } else if (step < 5) {
      expected.erase(task);
      append(erase(task));
    } else {
      expected[task].assign(seed % 20 == 0 ? 600'000 : seed, 'x');
      append(put(task, expected[task]));
    }
    ASSERT_TRUE(recovered() == expected) << "seed " << seed;
  }
}

} // namespace

} // namespace agora
