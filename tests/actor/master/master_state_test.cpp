// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

// A framework's own state at the master actor: what the log and the proof of
// leadership have to do with its answers. What is decided has tests in
// tests/unit/actors/master.
#include "tests/actor/master/master_actor_fixture.hpp"

#include <gmock/gmock.h>

namespace agora {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

class MasterStateTest : public test::master_actor_fixture {
protected:
  static session::StateRequest request(uint64_t id) {
    session::StateRequest made;
    made.set_client(77);
    made.set_id(id);
    return made;
  }

  static session::StateRequest store(uint64_t id, const std::string& value,
                                     std::optional<uint64_t> expected = {}) {
    auto made = request(id);
    made.mutable_store()->set_key("key");
    made.mutable_store()->set_value(value);
    if (expected)
      made.mutable_store()->set_expected_version(*expected);
    return made;
  }

  static session::StateRequest fetch(uint64_t id) {
    auto made = request(id);
    made.mutable_fetch()->set_key("key");
    return made;
  }

  static session::StateRequest watch(uint64_t id) {
    auto made = request(id);
    made.mutable_watch()->set_prefix("k");
    return made;
  }

  void ask(const framework_peer& framework, session::StateRequest what) {
    session::SchedulerToMaster body;
    *body.add_state_requests() = std::move(what);
    tell(master_, framework.number, std::move(body));
    run();
  }

  static std::vector<session::StateAnswer>
  answers(const framework_peer& framework) {
    std::vector<session::StateAnswer> all;
    for (auto& body : framework.got->bodies)
      all.insert(all.end(), body.state_answers().begin(),
                 body.state_answers().end());
    return all;
  }

  /// "changed VALUE", "answer ID": what the session was sent about its state,
  /// in order.
  static std::vector<std::string> news(const framework_peer& framework) {
    std::vector<std::string> words;
    for (auto& body : framework.got->bodies) {
      for (auto& change : body.state_changes())
        words.push_back("changed " + change.value());
      for (auto& one : body.state_answers())
        words.push_back("answer " + std::to_string(one.id()));
    }
    return words;
  }

  /// The framework's scheduler comes again.
  framework_peer subscribe_again(const std::string& id) {
    test::framework_kind kind;
    kind.id = id;
    return subscribe(kind);
  }

  /// This master steps down; what it has proposed is committed all the same,
  /// and then it leads again.
  void change_leaders(uint64_t term) {
    auto proposed = log->proposals;
    follow(other);
    committed_entries batch;
    for (auto& proposal : proposed)
      for (auto& payload : proposal)
        batch.entries.push_back(next_entry(std::move(payload)));
    log->last_proposed = log->last_committed;
    if (!batch.entries.empty())
      tell(master_, std::move(batch));
    hold_log = false;
    lead(term);
  }
};

TEST_F(MasterStateTest, IsStoredAndAConflictIsTold) {
  start();
  auto framework = subscribe();
  ask(framework, store(1, "one", 0));
  ask(framework, store(2, "two", 0));
  auto got = answers(framework);
  ASSERT_THAT(got, SizeIs(2));
  EXPECT_GT(got[0].version(), 0u);
  EXPECT_EQ(got[1].code(), "conflict");
  EXPECT_EQ(got[1].found_version(), got[0].version());
}

TEST_F(MasterStateTest, AnswersWhenTheLogHasIt) {
  start();
  auto framework = subscribe();
  hold_log = true;
  ask(framework, store(1, "one"));
  EXPECT_THAT(answers(framework), IsEmpty());
  ASSERT_THAT(log->proposals, SizeIs(1));
  hold_log = false;
  run();
  EXPECT_THAT(answers(framework), SizeIs(1));
}

TEST_F(MasterStateTest, ReadsWaitForTheProofThatThisMasterLeads) {
  start();
  auto framework = subscribe();
  ask(framework, store(1, "one"));
  log->hold_barriers = true;
  ask(framework, fetch(2));
  // A tool's question waits in the same line.
  auto tool = ask_as_tool(status_request());
  EXPECT_THAT(answers(framework), SizeIs(1));
  ASSERT_THAT(log->barriers, SizeIs(1));
  answer(log->barriers[0], log->last_committed);
  run();
  ASSERT_THAT(answers(framework), SizeIs(2));
  EXPECT_EQ(answers(framework)[1].value().value(), "one");
  EXPECT_THAT(responses(tool), IsEmpty()) << "it came behind the first barrier";
  ASSERT_THAT(log->barriers, SizeIs(2));
  answer(log->barriers[1], log->last_committed);
  run();
  EXPECT_THAT(responses(tool), SizeIs(1));
}

TEST_F(MasterStateTest, WithoutAQuorumNothingIsRead) {
  start();
  auto framework = subscribe();
  ask(framework, store(1, "one"));
  log->hold_barriers = true;
  ask(framework, fetch(2));
  pass(6s);
  auto got = answers(framework);
  ASSERT_THAT(got, SizeIs(2));
  EXPECT_EQ(got[1].code(), "timeout");
  EXPECT_THAT(got[1].text(), HasSubstr("no quorum"));
}

TEST_F(MasterStateTest, SurvivesItsLeader) {
  start();
  auto framework = subscribe();
  auto id = id_of_framework(framework);
  ask(framework, store(1, "one", 0));
  change_leaders(2);
  EXPECT_TRUE(framework.got->closed);
  framework = subscribe_again(id);
  ask(framework, fetch(2));
  auto got = answers(framework);
  ASSERT_THAT(got, SizeIs(1));
  EXPECT_EQ(got[0].value().value(), "one");
}

TEST_F(MasterStateTest, ARequestAskedAgainOfAnotherLeaderHasOneEffect) {
  start();
  auto framework = subscribe();
  auto id = id_of_framework(framework);
  ask(framework, store(1, "one", 0));
  auto first = answers(framework)[0].version();
  hold_log = true;
  auto second = store(2, "two", first);
  ask(framework, second);
  // It is committed, and the leader that would answer is gone.
  change_leaders(2);
  EXPECT_THAT(answers(framework), SizeIs(1));
  framework = subscribe_again(id);
  ask(framework, second);
  ask(framework, fetch(3));
  auto got = answers(framework);
  ASSERT_THAT(got, SizeIs(2));
  EXPECT_EQ(got[0].code(), "") << got[0].text();
  EXPECT_GT(got[0].version(), first);
  EXPECT_EQ(got[1].value().version(), got[0].version());
  EXPECT_EQ(got[1].value().value(), "two");
}

// Or the store that was dropped could never be done: a later one was.
TEST_F(MasterStateTest, NothingIsDoneBehindWhatAnOverloadedMasterHasDropped) {
  settings.proposals_limit = 2;
  settings.waiting_bodies_bytes = 0;
  start();
  auto framework = subscribe();
  auto id = id_of_framework(framework);
  hold_log = true;
  for (uint64_t i = 1; i <= 4; ++i)
    ask(framework, store(i, std::to_string(i)));
  ASSERT_TRUE(framework.got->closed);
  // The log has caught up, and the session's end has not come yet.
  hold_log = false;
  run();
  ask(framework, store(5, "5"));
  EXPECT_THAT(answers(framework), SizeIs(3));
  lose(framework);
  framework = subscribe_again(id);
  ask(framework, store(4, "4"));
  ask(framework, store(5, "5"));
  auto got = answers(framework);
  ASSERT_THAT(got, SizeIs(2));
  for (auto& one : got)
    EXPECT_GT(one.version(), 0u) << one.text();
}

TEST_F(MasterStateTest, ChangesComeBeforeTheAnswersOfTheirTurn) {
  start();
  auto framework = subscribe();
  ask(framework, watch(1));
  ask(framework, store(2, "one"));
  EXPECT_THAT(news(framework),
              ElementsAre("answer 1", "changed one", "answer 2"));
  // A watch ends with its session.
  auto id = id_of_framework(framework);
  lose(framework);
  auto again = subscribe_again(id);
  ask(again, store(3, "two"));
  EXPECT_THAT(news(again), ElementsAre("answer 3"));
  EXPECT_THAT(news(framework), SizeIs(3));
}

TEST_F(MasterStateTest, LargestValuesPassInBodiesThatASessionTakes) {
  start();
  auto framework = subscribe();
  std::string value(settings.framework_state.value_bytes, 'v');
  ask(framework, watch(1));
  hold_log = true;
  for (uint64_t i = 2; i < 20; ++i)
    ask(framework, store(i, value));
  hold_log = false;
  run();
  EXPECT_THAT(answers(framework), SizeIs(19));
  size_t changes = 0;
  for (auto& body : framework.got->bodies) {
    changes += static_cast<size_t>(body.state_changes_size());
    EXPECT_LT(body.ByteSizeLong(), size_t{3} << 20);
  }
  EXPECT_EQ(changes, 18u);
}

} // namespace
} // namespace agora
