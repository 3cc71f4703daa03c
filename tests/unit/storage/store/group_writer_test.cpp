// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/store/group_writer.hpp"
#include "tests/support/store_report.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace agora {
namespace {

/// Keeps who wrote how many batches at once.
class noting_target final : public group_writer::target {
public:
  struct note {
    std::thread::id who;
    size_t batches;
  };

  status write(std::vector<write_batch> group) override {
    std::lock_guard guard{mutex_};
    if (fails)
      return fail(errc::io_failed, "broken");
    notes_.push_back({std::this_thread::get_id(), group.size()});
    return {};
  }

  status begin() override {
    ++begun;
    return {};
  }

  size_t batches() const {
    std::lock_guard guard{mutex_};
    size_t sum = 0;
    for (auto& one : notes_)
      sum += one.batches;
    return sum;
  }

  bool last_was_by_this_thread() const {
    std::lock_guard guard{mutex_};
    return !notes_.empty() && notes_.back().who == std::this_thread::get_id();
  }

  std::atomic<bool> fails = false;
  std::atomic<int> begun = 0;

private:
  mutable std::mutex mutex_;
  std::vector<note> notes_;
};

write_batch some_bytes(size_t count) {
  write_batch batch;
  batch.put("key", std::string(count, 'x'));
  return batch;
}

class GroupWriterTest : public testing::Test {
protected:
  GroupWriterTest() {
    writer_.listen(report_.listener());
  }

  void submit(size_t bytes = 10) {
    ASSERT_FALSE(writer_.submit(some_bytes(bytes), ++last_));
  }

  // What the thread of the writer uses ends after it.
  noting_target where_;
  store_report report_;
  store::ticket last_ = 0;
  group_writer writer_{where_, "here", {store_limits{}, size_t{1} << 20}};
};

TEST_F(GroupWriterTest, OnlyWritesOfTheStartUseTheCallersThread) {
  EXPECT_FALSE(writer_.write_now(some_bytes(1)));
  EXPECT_TRUE(where_.last_was_by_this_thread());
  EXPECT_EQ(where_.begun, 0);
  submit();
  ASSERT_TRUE(report_.wait_for(last_));
  EXPECT_FALSE(where_.last_was_by_this_thread());
  EXPECT_EQ(where_.begun, 1);
}

TEST_F(GroupWriterTest, ClosingWritesWhatIsQueued) {
  for (auto i = 0; i < 100; ++i)
    submit();
  writer_.close();
  EXPECT_EQ(where_.batches(), last_);
  EXPECT_EQ(report_.tickets().back(), last_);
}

TEST_F(GroupWriterTest, AFailureIsToldOnce) {
  where_.fails = true;
  submit();
  EXPECT_EQ(text_of(report_.wait_for_failure()), "broken");
  EXPECT_EQ(code_of(writer_.submit(some_bytes(1), ++last_)), errc::io_failed);
  writer_.fail_soon(fail(errc::io_failed, "elsewhere"));
  writer_.close();
  EXPECT_EQ(report_.failures(), 1);
  EXPECT_TRUE(report_.tickets().empty());
}

TEST_F(GroupWriterTest, AFailureElsewhereIsToldThoughNobodyWrites) {
  writer_.fail_soon(fail(errc::io_failed, "elsewhere"));
  EXPECT_EQ(text_of(report_.wait_for_failure()), "elsewhere");
}

TEST_F(GroupWriterTest, AllIsWrittenInOrder) {
  for (auto i = 0; i < 20'000; ++i) {
    submit(i % 7 == 0 ? 2'000 : 10);
    // A lost wake-up shows only when nothing more is submitted.
    if (i % 3 == 0) {
      ASSERT_TRUE(report_.wait_for(last_)) << i;
    }
  }
  EXPECT_TRUE(report_.wait_for(last_));
  auto tickets = report_.tickets();
  EXPECT_TRUE(std::is_sorted(tickets.begin(), tickets.end()));
  EXPECT_EQ(where_.batches(), last_);
}

} // namespace
} // namespace agora
