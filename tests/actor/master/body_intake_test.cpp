// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

// What agents and frameworks see while the leader's log is behind.
#include "tests/actor/master/master_actor_fixture.hpp"

#include <gmock/gmock.h>

namespace agora {
namespace {

class BodyIntakeTest : public test::master_actor_fixture {
protected:
  void SetUp() override {
    settings.proposals_limit = 2;
    settings.waiting_bodies_bytes = 1'000;
    start();
  }

  /// Each store makes one entry, so the fourth of a held log waits.
  void store(const framework_peer& framework, uint64_t first, uint64_t last) {
    for (auto id = first; id <= last; ++id) {
      session::SchedulerToMaster body;
      auto& request = *body.add_state_requests();
      request.set_client(77);
      request.set_id(id);
      request.mutable_store()->set_key("key");
      request.mutable_store()->set_value(value);
      tell(master_, framework.number, std::move(body));
      if (!is_burst)
        run();
    }
    run();
  }

  static std::vector<uint64_t> stored(const framework_peer& framework) {
    std::vector<uint64_t> ids;
    for (const auto& body : framework.got->bodies)
      for (const auto& answer : body.state_answers())
        if (answer.code().empty())
          ids.push_back(answer.id());
    return ids;
  }

  double metric(const std::string& name) {
    session::ToolRequest request;
    request.set_id(1);
    request.mutable_get_metrics();
    for (const auto& response : responses(ask_as_tool(request)))
      for (const auto& one : response.metrics().metrics())
        if (one.name() == "master/overload_" + name)
          return one.value();
    return -1;
  }

  void release_log() {
    hold_log = false;
    run();
  }

  std::string value = "value";
  /// All stores are in the master's mailbox before it flushes.
  bool is_burst = false;
};

/// The log's limits are the defaults, and twenty stores make 2 MiB.
class BacklogTest : public BodyIntakeTest {
protected:
  void SetUp() override {
    settings.waiting_bodies_bytes = size_t{4} << 20;
    value.assign(105'000, 'v');
    start();
  }

  uint64_t backlog() const {
    return log->last_proposed - log->last_committed;
  }
};

TEST_F(BacklogTest, ABurstEntersTheLogAsFastAsItCommits) {
  auto framework = subscribe();
  hold_log = is_burst = true;
  store(framework, 1, 55);
  for (uint64_t expected : {20, 20, 15, 0}) {
    EXPECT_EQ(backlog(), expected);
    commit();
    settle();
  }
  EXPECT_THAT(stored(framework), testing::SizeIs(55));
  EXPECT_TRUE(std::ranges::is_sorted(stored(framework)));
}

TEST_F(BacklogTest, TheBacklogGrowsBeforeASessionIsClosed) {
  auto framework = subscribe();
  hold_log = true;
  store(framework, 1, 70);
  EXPECT_EQ(backlog(), 31U);
  release_log();
  EXPECT_FALSE(framework.got->closed);
  EXPECT_THAT(stored(framework), testing::SizeIs(70));
  EXPECT_TRUE(std::ranges::is_sorted(stored(framework)));
}

TEST_F(BacklogTest, AFrameworkThatLeavesLosesNoWaitingCall) {
  auto framework = subscribe();
  auto before = log->last_proposed;
  hold_log = true;
  store(framework, 1, 55);
  lose(framework);
  release_log();
  // And the disconnection.
  EXPECT_EQ(log->last_proposed, before + 56);
}

TEST_F(BodyIntakeTest, CallsWaitInOrder) {
  auto framework = subscribe();
  // In all, more than may wait at once.
  for (uint64_t first = 1; first < 100; first += 10) {
    hold_log = true;
    store(framework, first, first + 9);
    release_log();
  }
  EXPECT_FALSE(framework.got->closed);
  EXPECT_THAT(stored(framework), testing::SizeIs(100));
  EXPECT_TRUE(std::ranges::is_sorted(stored(framework)));
}

TEST_F(BodyIntakeTest, OnlyTheLargestSenderLosesItsSession) {
  auto flood = subscribe();
  auto modest = subscribe();
  hold_log = true;
  store(flood, 1, 13);
  ASSERT_FALSE(flood.got->closed);
  store(modest, 1, 3);
  ASSERT_TRUE(flood.got->closed);
  EXPECT_EQ(code_of(*flood.got->closed), errc::limit_reached);
  auto agent = attach();
  EXPECT_THAT(orders(agent), testing::IsEmpty());
  release_log();
  EXPECT_THAT(stored(flood), testing::ElementsAre(1, 2, 3));
  EXPECT_THAT(stored(modest), testing::ElementsAre(1, 2, 3));
  EXPECT_THAT(orders(agent), testing::Not(testing::IsEmpty()));
  EXPECT_FALSE(agent.got->closed);
}

TEST_F(BodyIntakeTest, MetricsShowWhatWaits) {
  auto framework = subscribe();
  hold_log = true;
  store(framework, 1, 5);
  EXPECT_GT(metric("waiting_bytes"), 0);
  EXPECT_EQ(metric("delayed_bodies"), 2);
  EXPECT_EQ(metric("closed_sessions"), 0);
  store(framework, 6, 20);
  EXPECT_EQ(metric("waiting_bytes"), 0);
  EXPECT_EQ(metric("closed_sessions"), 1);
}

TEST_F(BodyIntakeTest, SessionsTakeTurns) {
  auto busy = subscribe();
  auto modest = subscribe();
  hold_log = true;
  store(busy, 1, 12);
  store(modest, 1, 1);
  for (int round = 0; round < 2; ++round) {
    commit();
    settle();
  }
  EXPECT_THAT(stored(modest), testing::SizeIs(1));
  EXPECT_THAT(stored(busy), testing::SizeIs(5));
}

TEST_F(BodyIntakeTest, HeartbeatsDoNotWait) {
  auto active = open<session::MasterToScheduler>(session::SCHEDULER);
  session::SchedulerToMaster first;
  *first.add_calls() = test::subscribe_call();
  first.set_key("queue");
  first.set_driver(77);
  tell(master_, active.number, std::move(first));
  run();
  ASSERT_NE(id_of_framework(active), "");
  hold_log = true;
  store(active, 1, 5);
  auto before = events(active, event::HEARTBEAT).size();
  session::SchedulerToMaster beat;
  beat.set_heartbeat(true);
  tell(master_, active.number, std::move(beat));
  run();
  EXPECT_THAT(events(active, event::HEARTBEAT), testing::SizeIs(before + 1));
}

TEST_F(BodyIntakeTest, LastCallsOverdrawTheLimitButNotWithoutBound) {
  auto framework = subscribe();
  auto before = log->last_proposed;
  hold_log = true;
  store(framework, 1, 10);
  EXPECT_EQ(log->last_proposed, before + 3);
  lose(framework);
  release_log();
  // Two more stores, and the disconnection.
  EXPECT_EQ(log->last_proposed, before + 6);
}

TEST_F(BodyIntakeTest, WaitingCallsEndWithTheLeadership) {
  auto framework = subscribe();
  hold_log = true;
  store(framework, 1, 10);
  follow(other);
  EXPECT_TRUE(framework.got->closed);
  hold_log = false;
  lead(2);
  EXPECT_THAT(stored(framework), testing::IsEmpty());
  EXPECT_THAT(failures, testing::IsEmpty());
}

} // namespace
} // namespace agora
