// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/commit_queue.hpp"

#include <gmock/gmock.h>

namespace agora::kit {
namespace {

using stored_values = std::map<std::string, std::string>;

void transact(stored_values& state, const state_writes& writes) {
  EXPECT_TRUE(fits_transaction(writes));
  for (const auto& [key, value] : writes)
    if (state.erase(key); value)
      state[key] = *value;
}

std::deque<state_writes> steps_of_successor(const stored_values& state) {
  stored_values journal;
  for (const auto& entry : state)
    if (entry.first.starts_with(journal_prefix))
      journal.insert(entry);
  auto steps = finish_journal(journal);
  EXPECT_TRUE(steps);
  return steps ? *steps : std::deque<state_writes>{};
}

TEST(CommitJournalTest, ALargeChangeIsWholeOrAbsentAfterEachTransaction) {
  const stored_values before{{"0", "old"}, {"gone", "old"}, {"kept", "old"}};
  stored_values after{{"empty", ""}, {"kept", "old"}};
  for (int i = 0; i < 26; ++i)
    after[std::to_string(i)].assign(250'000, static_cast<char>('a' + i));
  commit_queue queue;
  queue.atomically([&] {
    queue.record({"noted"});
    queue.write("gone", std::nullopt);
    for (const auto& [key, value] : after)
      queue.write(key, value);
    queue.reply([] {});
  });
  auto state = before;
  auto is_recorded = false;
  size_t transactions = 0;
  while (auto next = queue.take()) {
    ++transactions;
    transact(state, next->writes);
    is_recorded |= !next->notes.empty();
    EXPECT_TRUE(next->replies.empty() || state == after);
    // The first successor crashes too, after one transaction.
    auto left = state;
    if (auto steps = steps_of_successor(left); !steps.empty())
      transact(left, steps.front());
    for (const auto& step : steps_of_successor(left))
      transact(left, step);
    EXPECT_TRUE(left == (is_recorded ? after : before)) << transactions;
  }
  EXPECT_GT(transactions, 6U);
  EXPECT_TRUE(state == after);
  EXPECT_EQ(queue.bytes(), 0U);
}

TEST(CommitJournalTest, FinishesTheStoredFormAndRefusesADamagedOne) {
  // As backups of release 0.25 may have it: k=v, and g is erased.
  stored_values state{{"+journal/0", ""},
                      {"+journal/1", "\n\5\n\1g\30\1\n\6"},
                      {"+journal/2", "\n\1k\22\1v"},
                      {"g", "old"}};
  EXPECT_FALSE(finish_journal({{"+journal/0", ""}, *state.find("+journal/2")}));
  for (const auto& step : steps_of_successor(state))
    transact(state, step);
  EXPECT_EQ(state, (stored_values{{"k", "v"}}));
}

} // namespace
} // namespace agora::kit
