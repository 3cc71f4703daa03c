// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/log/gathered_changes.hpp"
#include "storage/store/memory_store.hpp"
#include "tests/unit/storage/log/one_member_fixture.hpp"

#include <random>

namespace agora {
namespace {

std::vector<std::pair<std::string, std::string>> all_of(const store& disk) {
  std::vector<std::pair<std::string, std::string>> found;
  EXPECT_FALSE(disk.scan("", {}, [&](auto key, auto value) {
    found.emplace_back(key, value);
    return visit::more;
  }));
  return found;
}

TEST(GatheredChanges, KeepTheLastOfEachKey) {
  gathered_changes all;
  for (int i = 0; i < 10; ++i) {
    write_batch batch;
    batch.put("a", std::string(100, static_cast<char>('0' + i)));
    batch.put("b" + std::to_string(i % 2), "x");
    all.add(std::move(batch));
  }
  EXPECT_LT(all.bytes(), 1'000U);
  EXPECT_EQ(all.take().operations().size(), 3U);
  EXPECT_TRUE(all.empty());
  EXPECT_EQ(all.bytes(), 0U);
}

// Whatever is changed, also by ranges, one batch does the same.
TEST(GatheredChanges, DoWhatTheChangesWouldHaveDone) {
  std::mt19937 rng{3};
  memory_store each{memory_store::mode::immediate};
  memory_store together{memory_store::mode::immediate};
  auto key = [&] {
    return std::string(1, static_cast<char>('a' + rng() % 12));
  };
  for (int round = 0; round < 300; ++round) {
    gathered_changes all;
    for (auto i = rng() % 8; i > 0; --i) {
      write_batch batch;
      for (auto n = rng() % 4; n > 0; --n)
        if (auto what = rng() % 8; what == 0)
          batch.erase_range(key(), key());
        else if (what < 3)
          batch.erase(key());
        else
          batch.put(key(), std::to_string(rng()));
      ASSERT_FALSE(each.write_now(batch));
      all.add(std::move(batch));
    }
    auto bytes = all.bytes();
    auto batch = all.take();
    ASSERT_EQ(batch.bytes(), bytes);
    ASSERT_FALSE(together.write_now(std::move(batch)));
    ASSERT_EQ(all_of(together), all_of(each)) << "round " << round;
  }
}

class GatheredState : public one_member_fixture {
protected:
  GatheredState() {
    settings_.gathered_bytes = 1'000;
    settings_.gathered_ticks = 3;
  }

  /// Proposes, commits and applies an entry that changes `key`.
  void change(const std::string& key, size_t bytes = 10) {
    propose({"p"});
    persist();
    auto entries = take();
    ASSERT_EQ(entries.size(), 1U);
    write_batch changes;
    changes.put(key, std::string(bytes, 'x'));
    ASSERT_FALSE(log_->applied(entries[0].index, std::move(changes)));
    carry_on();
    persist();
  }
};

TEST_F(GatheredState, IsWrittenAfterSomeTicks) {
  open_and_apply();
  log_->store_state();
  carry_on();
  persist();
  auto stood = log_->stored_index();
  change("a");
  change("b");
  EXPECT_TRUE(log_->has_gathered());
  EXPECT_EQ(log_->stored_index(), stood);
  for (int i = 0; i < 3; ++i)
    log_->tick();
  carry_on();
  persist();
  EXPECT_FALSE(log_->has_gathered());
  EXPECT_EQ(log_->stored_index(), stood + 2);
}

TEST_F(GatheredState, IsWrittenWhenItIsMuch) {
  open_and_apply();
  for (int i = 0; i < 8; ++i)
    change(std::string(1, static_cast<char>('a' + i)), 200);
  EXPECT_GT(log_->stored_index(), log_->applied_index() - 5);
}

// What had not been written is applied again.
TEST_F(GatheredState, ACrashLosesNothing) {
  open_and_apply();
  log_->store_state();
  carry_on();
  persist();
  change("a");
  change("b");
  auto applied = log_->applied_index();
  crash();
  open();
  auto again = take();
  ASSERT_GE(again.size(), 2U);
  EXPECT_EQ(again[0].index, applied - 1);
}

TEST_F(GatheredState, CompactionOnRequestWaitsForIt) {
  open_and_apply();
  for (int i = 0; i < 4; ++i)
    change("a");
  log_->compact(1);
  EXPECT_LT(log_->machine().log().base().index, log_->applied_index() - 1);
  carry_on();
  persist();
  EXPECT_EQ(log_->machine().log().base().index, log_->applied_index() - 1);
}

TEST(GatheredChanges, OnlyAKeyThatWasNeverWrittenNeedsNoErasure) {
  gathered_changes gathered;
  write_batch changes;
  changes.erase("reused");
  for (const auto* key : {"short", "reused"}) {
    changes.create(key, "1");
    changes.put(key, "2");
    changes.erase(key);
  }
  gathered.add(std::move(changes));
  auto bytes = gathered.bytes();
  auto batch = gathered.take();
  ASSERT_EQ(batch.operations().size(), 1u);
  EXPECT_EQ(batch.operations()[0].key, "reused");
  EXPECT_EQ(batch.bytes(), bytes);
}

} // namespace
} // namespace agora
