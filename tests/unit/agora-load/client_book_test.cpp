// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/agora-load/log/client_book.hpp"
#include "tests/agora-load/log/log_totals.hpp"

#include <gtest/gtest.h>

#include <set>

namespace agora::load {

namespace {

using namespace std::chrono_literals;

session::StateAnswer answer_to(const session::StateRequest& request) {
  session::StateAnswer answer;
  answer.set_id(request.id());
  answer.set_version(1);
  return answer;
}

TEST(client_book, a_latency_counts_from_when_the_request_was_due) {
  client_book::time_point start{100s};
  client_book book{{}, 1};
  auto request = book.next(start);
  EXPECT_EQ(book.under_way(), 1u);
  auto outcome = book.answered(answer_to(request), start + 5ms);
  ASSERT_TRUE(outcome.latency);
  EXPECT_EQ(*outcome.latency, 5ms);
  EXPECT_FALSE(outcome.refused);
  EXPECT_EQ(book.under_way(), 0u);
  EXPECT_FALSE(book.answered(answer_to(request), start + 6ms).latency);
}

TEST(client_book, a_refusal_is_told_from_an_answer) {
  client_book book{{}, 1};
  auto answer = answer_to(book.next({}));
  answer.set_code("limit_reached");
  EXPECT_TRUE(book.answered(answer, {}).refused);
}

TEST(client_book, requests_are_as_large_and_on_as_many_keys_as_wanted) {
  client_book book{{100, 7}, 1};
  std::set<std::string> keys;
  for (int i = 0; i < 200; ++i) {
    auto request = book.next({});
    EXPECT_EQ(request.store().value().size(), 100u);
    keys.insert(request.store().key());
  }
  EXPECT_EQ(keys.size(), 7u);
}

TEST(client_book, what_was_answered_is_told_with_each_request) {
  client_book book{{}, 1};
  auto first = book.next({});
  auto second = book.next({});
  EXPECT_EQ(second.answered_below(), first.id());
  book.answered(answer_to(first), {});
  EXPECT_EQ(book.next({}).answered_below(), second.id());
}

TEST(client_book, what_is_lost_is_counted_and_answers_to_it_are_not) {
  client_book book{{}, 1};
  auto first = book.next({});
  book.next({});
  EXPECT_EQ(book.lost(), 2u);
  EXPECT_EQ(book.under_way(), 0u);
  EXPECT_FALSE(book.answered(answer_to(first), {}).latency);
}

TEST(log_totals, figures_are_those_since_it_began) {
  log_totals totals;
  log_totals::time_point start{100s};
  totals.begin(start);
  totals.stored(900ms);
  totals.lost(3);
  totals.begin(start + 1s);
  totals.stored(2ms);
  totals.stored(4ms);
  totals.lost(1);
  auto all = totals.read(start + 3s);
  EXPECT_EQ(all.entries, 2u);
  EXPECT_EQ(all.unknown, 1u);
  EXPECT_DOUBLE_EQ(all.worst_ms, 4);
  EXPECT_DOUBLE_EQ(all.seconds, 2);
  EXPECT_NEAR(all.p50_ms, 2, 0.1);
  EXPECT_NEAR(all.p99_ms, 4, 0.1);
}

} // namespace

} // namespace agora::load
