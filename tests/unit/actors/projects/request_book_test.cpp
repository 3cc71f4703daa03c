// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/requests/request_book.hpp"

#include <gtest/gtest.h>

#include <deque>

namespace agora::compose {

namespace {

using namespace std::chrono_literals;

/// Takes its steps from a script, and records what it is told.
struct scripted_procedure : procedure {
  step_report advance(instant) override {
    ++steps;
    if (script.empty())
      return {next_step{Outcome{}}};
    auto next = std::move(script.front());
    script.pop_front();
    return {std::move(next)};
  }

  void take(Answer answer) override {
    answers.push_back(answer.question());
  }

  void wind_up(bool with_undo) override {
    undoes = with_undo;
    script = cleanup;
  }

  std::deque<result<next_step>> script;
  /// The script after wind_up().
  std::deque<result<next_step>> cleanup;
  int steps = 0;
  std::vector<uint32_t> answers;
  std::optional<bool> undoes;
};

next_step private_question() {
  Question question;
  question.mutable_confirm()->set_text("private");
  return question;
}

class RequestBookTest : public testing::Test {
protected:
  using reply = std::shared_ptr<std::optional<result<RequestView>>>;

  static view_reply into(const reply& kept) {
    return [kept](result<RequestView> view) {
      kept->emplace(std::move(view));
    };
  }

  static reply new_reply() {
    return std::make_shared<reply::element_type>();
  }

  static errc code_in(const reply& kept) {
    return kept->value() ? errc::none : code_of(kept->value().error());
  }

  /// Runs all steps that are due.
  void settle() {
    for (auto due = book.advance(now); !due.empty(); due = book.advance(now))
      for (const auto& step : due)
        book.end_step(step.id, step.steps->advance(now), now);
  }

  /// Wakes the book only when it has asked for that.
  void pass(std::chrono::seconds time) {
    auto end = now + time;
    for (auto next = book.next_deadline(); next && *next <= end;
         next = book.next_deadline()) {
      now = std::max(now, *next);
      settle();
    }
    now = end;
  }

  reply post(const std::string& id, Turn turn,
             std::optional<submission> submitted = {}) {
    if (!turn.has_key())
      turn.set_key("key");
    auto kept = new_reply();
    book.take(turn_call{id, std::move(turn), std::move(submitted), into(kept)},
              now);
    settle();
    return kept;
  }

  /// By default it asks twice, in its events 2 and 3.
  reply submit(const std::string& id, const std::string& group = "/shop",
               const std::string& owner = "", Turn turn = {}) {
    auto made = std::make_shared<scripted_procedure>();
    made->script = script;
    steps.emplace(id, made);
    turn.mutable_request();
    return post(id, turn, submission{{"framework", group}, owner, "ann", made});
  }

  reply answer(const std::string& id, uint32_t question) {
    Turn turn;
    turn.mutable_answer()->set_question(question);
    return post(id, turn);
  }

  void cancel(const std::string& id) {
    book.take(list_call{shop, id, "bob", [](const result<RequestList>&) {}},
              now);
    settle();
  }

  reply watch(const std::string& id, uint32_t after = 0) {
    auto kept = new_reply();
    book.take(watch_call{shop, id, after, into(kept)}, now);
    settle();
    return kept;
  }

  Event last_event(const std::string& id) {
    return *watch(id)->value()->events().rbegin();
  }

  const project_key shop{"framework", "/shop"};
  request_book book;
  instant now = instant{} + 1h;
  std::deque<result<next_step>> script{private_question(), private_question()};
  std::map<std::string, std::shared_ptr<scripted_procedure>> steps;
};

TEST_F(RequestBookTest, UndoesARequestWhoseSenderIsSilent) {
  submit("a");
  pass(sender_lease - 1s);
  EXPECT_EQ(book.open_count(), 1U);
  pass(1s);
  EXPECT_EQ(book.open_count(), 0U);
  EXPECT_EQ(steps["a"]->undoes, true);
  EXPECT_EQ(last_event("a").failure().code(), "timeout");
}

TEST_F(RequestBookTest, OnlyTheSenderRenewsItsLeaseAndOnlyForADay) {
  submit("a");
  submit("b", "/other");
  Turn busy;
  busy.set_is_busy(true);
  for (auto end = now + 24h - 20s; now < end; pass(20s)) {
    post("b", busy);
    watch("a");
  }
  EXPECT_EQ(steps["a"]->undoes, true);
  EXPECT_EQ(steps["b"]->undoes, std::nullopt);
  post("b", busy);
  pass(20s);
  EXPECT_EQ(steps["b"]->undoes, true);
}

TEST_F(RequestBookTest, IgnoresRepeatedAndStaleAnswers) {
  submit("a");
  for (auto question : {3U, 2U, 2U, 1U, 3U, 3U})
    answer("a", question);
  EXPECT_EQ(steps["a"]->answers, (std::vector<uint32_t>{2, 3}));
  EXPECT_TRUE(last_event("a").has_outcome());
  EXPECT_EQ(steps["a"]->undoes, false);
}

TEST_F(RequestBookTest, ARepeatedSubmissionStartsNothing) {
  submit("a");
  EXPECT_EQ(submit("a")->value()->events_size(), 2);
  EXPECT_EQ(book.open_count(), 1U);
  EXPECT_EQ(steps["a"]->steps, 1);
}

TEST_F(RequestBookTest, AWrongKeyNeitherAnswersNorCancels) {
  submit("a");
  Turn turn;
  turn.set_key("another");
  turn.mutable_answer()->set_question(2);
  EXPECT_EQ(code_in(post("a", turn)), errc::not_found);
  turn.set_cancels(true);
  EXPECT_EQ(code_in(post("a", turn)), errc::not_found);
  EXPECT_EQ(code_in(submit("a", "/shop", "", turn)), errc::already_exists);
  EXPECT_TRUE(steps["a"]->answers.empty());
  EXPECT_EQ(steps["a"]->undoes, std::nullopt);
}

TEST_F(RequestBookTest, ShowsAQuestionOnlyToItsSenderUntilItIsAnswered) {
  EXPECT_EQ(submit("a")->value()->events(1).question().confirm().text(),
            "private");
  EXPECT_TRUE(last_event("a").has_question());
  EXPECT_EQ(last_event("a").question().ByteSizeLong(), 0U);
  auto view = *answer("a", 2)->value();
  EXPECT_EQ(view.events(1).question().ByteSizeLong(), 0U);
  EXPECT_EQ(view.events(2).question().confirm().text(), "private");
}

TEST_F(RequestBookTest, HidesTheRequestsOfOtherProjects) {
  submit("a", "/other");
  EXPECT_EQ(code_in(watch("a")), errc::not_found);
  cancel("a");
  cancel("");
  EXPECT_EQ(book.open_count(), 1U);
}

TEST_F(RequestBookTest, LimitsTheRequestsOfAProjectAnOwnerAndAll) {
  int number = 0;
  // An empty group stands for a new project each time.
  auto admitted = [&](const std::string& group, const std::string& owner) {
    for (int count = 0;; ++count) {
      auto id = std::to_string(++number);
      auto code = code_in(submit(id, group.empty() ? "/" + id : group, owner));
      if (code == errc::limit_reached || count > 200)
        return count;
    }
  };
  EXPECT_EQ(admitted("/shop", ""), 16);
  EXPECT_EQ(admitted("", ""), 64 - 16);
  for (const auto* tenant : {"a", "b", "c", "d"})
    EXPECT_EQ(admitted("", tenant), 16);
  EXPECT_EQ(admitted("", "e"), 0);
  cancel("1");
  EXPECT_EQ(admitted("", "e"), 1);
}

TEST_F(RequestBookTest, WatchersCannotCrowdOutTheSender) {
  submit("a");
  auto first = watch("a", 2);
  for (int i = 1; i < 32; ++i)
    watch("a", 2);
  EXPECT_EQ(code_in(watch("a", 2)), errc::limit_reached);
  EXPECT_FALSE(first->has_value());
  EXPECT_EQ(code_in(answer("a", 2)), errc::none);
  EXPECT_EQ(first->value()->events_size(), 1);
}

TEST_F(RequestBookTest, AnswersACallWithoutNewsAfterAWhile) {
  submit("a");
  auto waiting = watch("a", 2);
  pass(longest_call - 1s);
  EXPECT_FALSE(waiting->has_value());
  pass(1s);
  EXPECT_EQ(waiting->value()->events_size(), 0);
}

TEST_F(RequestBookTest, KeepsAnEndedRequestForTenMinutes) {
  script.clear();
  submit("a");
  pass(10min - 1s);
  EXPECT_TRUE(last_event("a").has_outcome());
  pass(1s);
  EXPECT_EQ(code_in(watch("a")), errc::not_found);
  EXPECT_FALSE(book.next_deadline().has_value());
}

TEST_F(RequestBookTest, ForgetsTheOldestOfManyEndedRequests) {
  submit("open");
  script.clear();
  for (int i = 0; i <= 512; ++i)
    submit(std::to_string(i));
  EXPECT_EQ(code_in(watch("0")), errc::not_found);
  EXPECT_EQ(code_in(watch("1")), errc::none);
  EXPECT_EQ(code_in(watch("open")), errc::none);
}

TEST_F(RequestBookTest, UndoesNothingThatAnotherRequestMayRelyOn) {
  submit("a");
  submit("b");
  cancel("a");
  cancel("b");
  EXPECT_EQ(steps["a"]->undoes, false);
  EXPECT_EQ(steps["b"]->undoes, false);
}

TEST_F(RequestBookTest, ADryRunOrAnotherProjectIsNoCompany) {
  Turn dry;
  dry.mutable_request()->set_dry_run(true);
  submit("a");
  submit("b", "/shop", "", dry);
  submit("c", "/other");
  cancel("a");
  EXPECT_EQ(steps["a"]->undoes, true);
}

TEST_F(RequestBookTest, ItsProjectWaitsWhileARequestIsUndone) {
  submit("a");
  steps["a"]->cleanup = {next_step{step_pause{10s}}};
  cancel("a");
  submit("b");
  submit("c", "/other");
  pass(9s);
  EXPECT_FALSE(last_event("a").has_failure());
  EXPECT_EQ(steps["b"]->steps, 0);
  EXPECT_EQ(steps["c"]->steps, 1);
  pass(1s);
  EXPECT_EQ(last_event("a").failure().text(),
            "it was cancelled by bob; nothing was released");
  EXPECT_EQ(steps["b"]->steps, 1);
}

TEST_F(RequestBookTest, ARemovalCancelsEarlierRequestsAndRunsAlone) {
  Turn down;
  down.mutable_request()->set_action(ProjectRequest::DOWN);
  submit("earlier");
  submit("elsewhere", "/other");
  steps["earlier"]->cleanup = {next_step{step_pause{10s}}};
  submit("down", "/shop", "", down);
  submit("later");
  EXPECT_EQ(steps["earlier"]->undoes, true);
  EXPECT_EQ(steps["elsewhere"]->undoes, std::nullopt);
  EXPECT_EQ(steps["down"]->steps, 0);
  EXPECT_TRUE(last_event("down").has_progress());
  pass(10s);
  EXPECT_EQ(steps["down"]->steps, 1);
  answer("down", 3);
  EXPECT_EQ(steps["later"]->steps, 0);
  answer("down", 4);
  EXPECT_EQ(steps["later"]->steps, 1);
}

TEST_F(RequestBookTest, TheDryRunOfARemovalDisturbsNobody) {
  Turn down;
  down.mutable_request()->set_action(ProjectRequest::REMOVE);
  down.mutable_request()->set_dry_run(true);
  submit("a");
  submit("down", "/shop", "", down);
  EXPECT_EQ(steps["a"]->undoes, std::nullopt);
  EXPECT_EQ(steps["down"]->steps, 1);
}

TEST_F(RequestBookTest, AStepThatReleasesOutrunsACancellation) {
  submit("a");
  Turn turn;
  turn.set_key("key");
  turn.mutable_answer()->set_question(2);
  book.take(turn_call{"a", turn, {}, into(new_reply())}, now);
  auto due = book.advance(now);
  ASSERT_EQ(due.size(), 1U);
  cancel("a");
  book.end_step(due[0].id, {next_step{Outcome{}}}, now);
  settle();
  EXPECT_TRUE(last_event("a").has_outcome());
  EXPECT_EQ(steps["a"]->undoes, false);
}

TEST_F(RequestBookTest, ADeposedLeaderForgetsARequestWithoutCleaningUp) {
  script = {fail(errc::not_leader, "")};
  EXPECT_EQ(code_in(submit("a")), errc::not_leader);
  EXPECT_EQ(steps["a"]->undoes, std::nullopt);
  EXPECT_EQ(code_in(watch("a")), errc::not_found);
}

} // namespace

} // namespace agora::compose
