// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/cluster/format/state_keys.hpp"
#include "storage/inspection/log_comparison.hpp"
#include "storage/store/store_keys.hpp"
#include "tests/unit/storage/inspection/copied_log.hpp"

#include <gmock/gmock.h>

namespace agora {
namespace {

using testing::HasSubstr;

TEST(log_comparison, copies_of_one_log_are_equal) {
  auto all = some_commands(5);
  auto outcome
    = compare_logs(copied_log{all, 7}.open(), copied_log{all, 7}.open());
  ASSERT_TRUE(outcome) << describe(outcome.error());
  EXPECT_EQ(outcome->first, 1u);
  EXPECT_EQ(outcome->last, 7u);
  EXPECT_EQ(outcome->states_at, 7u);
}

TEST(log_comparison, the_state_behind_is_brought_forward) {
  auto all = some_commands(5);
  auto older = copied_log{all, 3};
  auto newer = copied_log{all, 7, 2};
  for (auto& outcome : {compare_logs(older.open(), newer.open()),
                        compare_logs(newer.open(), older.open())}) {
    ASSERT_TRUE(outcome) << describe(outcome.error());
    EXPECT_EQ(outcome->first, 3u);
    EXPECT_EQ(outcome->last, 3u);
    EXPECT_EQ(outcome->states_at, 7u);
  }
}

TEST(log_comparison, says_when_entries_between_the_states_are_gone) {
  auto all = some_commands(5);
  auto outcome
    = compare_logs(copied_log{all, 3}.open(), copied_log{all, 7, 6}.open());
  ASSERT_TRUE(outcome) << describe(outcome.error());
  EXPECT_EQ(outcome->last, 0u);
  EXPECT_EQ(outcome->states_at, 0u);
}

TEST(log_comparison, an_entry_that_differs_is_named) {
  auto all = some_commands(5);
  auto other = all;
  std::swap(other[4], other[5]);
  auto outcome
    = compare_logs(copied_log{all, 7}.open(), copied_log{other, 7}.open());
  ASSERT_FALSE(outcome);
  EXPECT_EQ(code_of(outcome.error()), errc::conflict);
  EXPECT_THAT(text_of(outcome.error()), HasSubstr("entry 5 differs"));
  // What one has not applied may be replaced yet.
  EXPECT_TRUE(
    compare_logs(copied_log{all, 4}.open(), copied_log{other, 4}.open()));
}

TEST(log_comparison, a_state_that_differs_is_named) {
  auto all = some_commands(5);
  copied_log good{all, 7};
  copied_log bad{all, 7};
  // One agent is missing, and nothing else notices.
  write_batch erased;
  erased.erase(state_keys::of_agent(agent_id{"c1u57e12-S4"}));
  bad.storage().place_in_state(erased);
  ASSERT_EQ(bad.open().state()->agent_count(), 5u);
  bad.change(std::move(erased));
  ASSERT_EQ(bad.open().state()->agent_count(), 4u);
  auto outcome = compare_logs(good.open(), bad.open());
  ASSERT_FALSE(outcome);
  EXPECT_THAT(text_of(outcome.error()), HasSubstr("state at entry 7"));
}

TEST(log_comparison, copies_of_two_clusters_are_told_apart) {
  auto all = some_commands(1);
  auto outcome = compare_logs(copied_log{all, 3}.open(),
                              copied_log{all, 3, 0, "other"}.open());
  EXPECT_EQ(code_of(outcome.error()), errc::wrong_cluster);
}

TEST(log_comparison, a_restored_log_is_another_one) {
  auto all = some_commands(1);
  copied_log restored{all, 3};
  write_batch since;
  restored.storage().put_branch(since, 1'000);
  restored.change(std::move(since));
  auto outcome = compare_logs(copied_log{all, 3}.open(), restored.open());
  ASSERT_FALSE(outcome);
  EXPECT_THAT(text_of(outcome.error()), HasSubstr("parted when one of them was restored"));
}

TEST(stored_log, damage_is_named_with_its_place) {
  auto all = some_commands(3);
  all.back() = "no entry at all";
  copied_log unreadable{all, 4};
  EXPECT_FALSE(unreadable.open().check_commands()) << "it is not applied";
  write_batch later;
  unreadable.storage().put_applied(later, 5);
  unreadable.change(std::move(later));
  auto bad = unreadable.open().check_commands();
  EXPECT_EQ(code_of(bad), errc::store_corrupt);
  EXPECT_THAT(text_of(bad), HasSubstr("(memory): entry 5"));

  copied_log hole{some_commands(3), 5};
  write_batch erased;
  erased.erase(store_keys::numbered(
    "log/" + std::string{cluster_log_name} + "/entries/", 3));
  hole.change(std::move(erased));
  auto refused = stored_log::open(hole.disk());
  EXPECT_EQ(code_of(refused.error()), errc::store_corrupt);
  EXPECT_THAT(text_of(refused.error()), HasSubstr("entry 3 is missing"));

  copied_log garbled{some_commands(3), 5};
  write_batch record;
  record.put(state_keys::of_agent(agent_id{"c1u57e12-S1"}), "\xff");
  garbled.storage().place_in_state(record);
  garbled.change(std::move(record));
  auto state = garbled.open().state();
  EXPECT_EQ(code_of(state.error()), errc::store_corrupt);
  EXPECT_THAT(text_of(state.error()), HasSubstr("(memory): "));
}

TEST(stored_log, gives_entries_in_pages_and_says_what_is_gone) {
  auto log = copied_log{some_commands(5), 7, 3}.open();
  EXPECT_EQ(log.first_index(), 4u);
  auto page = log.read(4, 2, SIZE_MAX);
  ASSERT_TRUE(page);
  ASSERT_EQ(page->size(), 2u);
  EXPECT_EQ((*page)[1]->index, 5u);
  EXPECT_TRUE(log.read(8, 2, SIZE_MAX)->empty());
  auto gone = log.read(3, 2, SIZE_MAX);
  EXPECT_EQ(code_of(gone.error()), errc::not_found);
  EXPECT_THAT(text_of(gone.error()), HasSubstr("begins with entry 4"));
}

} // namespace
} // namespace agora
