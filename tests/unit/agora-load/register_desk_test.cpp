// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/agora-load/log/register_desk.hpp"

#include <gtest/gtest.h>

namespace agora::load {

namespace {

session::SchedulerToMaster storing(uint64_t id, const std::string& key,
                                   const std::string& value = "v") {
  session::SchedulerToMaster body;
  auto& request = *body.add_state_requests();
  request.set_id(id);
  request.mutable_store()->set_key(key);
  request.mutable_store()->set_value(value);
  return body;
}

class register_desk_test : public ::testing::Test {
protected:
  void ask(session_number session, uint64_t id, const std::string& key) {
    auto body = storing(id, key);
    desk.take(session, body);
  }

  /// Proposes what waits; returns it as entries from `first` on.
  std::vector<log_entry> propose(uint64_t first) {
    std::vector<log_entry> entries;
    auto proposal = desk.next_proposal();
    if (!proposal)
      return entries;
    for (auto& payload : proposal->payloads)
      entries.push_back({first++, proposal->term, payload});
    desk.proposed();
    return entries;
  }

  register_desk desk;
};

TEST_F(register_desk_test, a_request_is_answered_when_its_entry_is_applied) {
  desk.lead(3);
  ask(7, 1, "a");
  ask(8, 1, "b");
  auto entries = propose(11);
  ASSERT_EQ(entries.size(), 2u);
  EXPECT_TRUE(desk.take_answers().empty());
  write_batch changes;
  ASSERT_FALSE(desk.apply(entries[0], changes));
  auto answers = desk.take_answers();
  ASSERT_EQ(answers.size(), 1u);
  ASSERT_EQ(answers[7].state_answers_size(), 1);
  EXPECT_EQ(answers[7].state_answers(0).id(), 1u);
  EXPECT_EQ(answers[7].state_answers(0).version(), 11u);
  ASSERT_FALSE(desk.apply(entries[1], changes));
  EXPECT_EQ(desk.take_answers()[8].state_answers(0).version(), 12u);
  ASSERT_EQ(changes.operations().size(), 2u);
  EXPECT_EQ(changes.operations()[1].key, "b");
  EXPECT_EQ(changes.operations()[1].value, "v");
}

TEST_F(register_desk_test, one_proposal_is_with_the_log_at_once) {
  desk.lead(1);
  ask(7, 1, "a");
  ASSERT_TRUE(desk.next_proposal());
  ask(7, 2, "b");
  EXPECT_FALSE(desk.next_proposal());
  desk.proposed();
  auto next = desk.next_proposal();
  ASSERT_TRUE(next);
  EXPECT_EQ(next->payloads.size(), 1u);
}

TEST_F(register_desk_test, what_the_log_has_no_room_for_comes_again) {
  desk.lead(1);
  ask(7, 1, "a");
  auto first = desk.next_proposal();
  desk.postponed();
  auto again = desk.next_proposal();
  ASSERT_TRUE(first && again);
  EXPECT_EQ(first->payloads, again->payloads);
}

TEST_F(register_desk_test, entries_of_others_are_applied_and_answer_nobody) {
  desk.lead(2);
  ask(7, 1, "a");
  auto entries = propose(5);
  auto earlier = entries[0];
  earlier.term = 1;
  write_batch changes;
  ASSERT_FALSE(desk.apply(earlier, changes));
  EXPECT_TRUE(desk.take_answers().empty());
  ASSERT_FALSE(desk.apply(entries[0], changes));
  EXPECT_EQ(desk.take_answers().size(), 1u);
  EXPECT_EQ(changes.operations().size(), 2u);
}

TEST_F(register_desk_test, a_session_that_ended_is_not_answered) {
  desk.lead(2);
  ask(7, 1, "a");
  auto entries = propose(5);
  ask(7, 2, "b");
  desk.forget(7);
  auto more = propose(6);
  write_batch changes;
  ASSERT_FALSE(desk.apply(entries[0], changes));
  ASSERT_EQ(more.size(), 1u);
  ASSERT_FALSE(desk.apply(more[0], changes));
  EXPECT_TRUE(desk.take_answers().empty());
  EXPECT_EQ(changes.operations().size(), 2u);
}

TEST_F(register_desk_test, what_it_does_not_do_is_refused_at_once) {
  desk.lead(2);
  session::SchedulerToMaster body;
  body.add_state_requests()->set_id(4);
  body.mutable_state_requests(0)->mutable_fetch()->set_key("a");
  desk.take(7, body);
  ask(7, 5, "");
  auto answers = desk.take_answers();
  ASSERT_EQ(answers[7].state_answers_size(), 2);
  EXPECT_EQ(answers[7].state_answers(0).id(), 4u);
  EXPECT_EQ(answers[7].state_answers(0).code(),
            to_string(errc::invalid_argument));
  EXPECT_FALSE(desk.next_proposal());
}

TEST_F(register_desk_test, too_many_that_wait_are_refused) {
  desk.lead(2);
  for (uint64_t i = 1; i <= waiting_requests_limit; ++i)
    ask(7, i, "a");
  EXPECT_TRUE(desk.take_answers().empty());
  ask(7, 0, "a");
  EXPECT_EQ(desk.take_answers()[7].state_answers(0).code(),
            to_string(errc::limit_reached));
}

TEST_F(register_desk_test, a_foreign_entry_is_an_error) {
  write_batch changes;
  auto bad = desk.apply({9, 1, "\xff\xff"}, changes);
  EXPECT_EQ(code_of(bad), errc::store_corrupt);
  EXPECT_NE(text_of(bad).find("entry 9"), std::string::npos);
}

} // namespace

} // namespace agora::load
