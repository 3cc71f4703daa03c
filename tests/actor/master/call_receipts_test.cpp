// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

// When the master confirms the calls whose HTTP clients wait for an answer.
#include "tests/actor/master/master_actor_fixture.hpp"

#include <gmock/gmock.h>

namespace agora {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class CallReceiptsTest : public test::master_actor_fixture {
protected:
  /// Its calls 1 and 2 are the SUBSCRIBE and the launch of the task "t".
  framework_peer with_task(bool is_mesos = true) {
    start();
    attach();
    test::framework_kind kind;
    if (is_mesos)
      kind.capabilities = {v1::FrameworkInfo::Capability::MESOS_COMPATIBLE};
    auto framework = subscribe(kind);
    pass(std::chrono::seconds{1});
    launch(framework, "t");
    run();
    hold_log = true;
    return framework;
  }

  void kill(const framework_peer& framework, const std::string& task) {
    say(framework, test::kill_call(id_of_framework(framework), task));
    run();
  }

  static std::vector<uint64_t> confirmed(const framework_peer& framework) {
    std::vector<uint64_t> calls;
    for (const auto& body : framework.got->bodies)
      for (const auto& done : body.updated())
        calls.push_back(done.call());
    return calls;
  }

  void release_log() {
    hold_log = false;
    run();
  }
};

TEST_F(CallReceiptsTest, EachKillIsConfirmedByItsOwnEntry) {
  auto framework = with_task();
  kill(framework, "t");
  kill(framework, "t");
  EXPECT_THAT(confirmed(framework), IsEmpty());
  ASSERT_EQ(log->proposals.size(), 2U);
  auto second = log->proposals.back();
  log->proposals.pop_back();
  commit();
  settle();
  log->proposals.push_back(second);
  EXPECT_THAT(confirmed(framework), ElementsAre(3));
  release_log();
  EXPECT_THAT(confirmed(framework), ElementsAre(3, 4));
}

TEST_F(CallReceiptsTest, KillOfAnUnknownTaskDoesNotWait) {
  auto framework = with_task();
  kill(framework, "t");
  kill(framework, "unknown");
  EXPECT_THAT(confirmed(framework), ElementsAre(4));
}

TEST_F(CallReceiptsTest, TeardownIsConfirmedBeforeItsSessionEnds) {
  auto framework = with_task();
  say(framework,
      test::call_of(v1::scheduler::Call::TEARDOWN, id_of_framework(framework)));
  run();
  EXPECT_THAT(confirmed(framework), IsEmpty());
  release_log();
  EXPECT_TRUE(framework.got->closed);
  EXPECT_THAT(confirmed(framework), ElementsAre(3));
}

TEST_F(CallReceiptsTest, KillThatWaitsForTheLogIsConfirmedLater) {
  settings.proposals_limit = 2;
  auto framework = with_task();
  for (int i = 0; i < 5; ++i)
    kill(framework, "t");
  EXPECT_THAT(confirmed(framework), IsEmpty());
  release_log();
  EXPECT_THAT(confirmed(framework), ElementsAre(3, 4, 5, 6, 7));
}

TEST(CallReceipts, RejectedTeardownIsRefusedButRejectedKillIsDone) {
  call_receipts receipts;
  master_outbox out;
  receipts.enable(1);
  receipts.call_handled({1, 7}, v1::scheduler::Call::KILL, 1, out);
  receipts.call_handled({1, 8}, v1::scheduler::Call::TEARDOWN, 2, out);
  receipts.own_entry_applied(fail(errc::conflict, "it has ended"), out);
  receipts.own_entry_applied(fail(errc::conflict, "it has a child"), out);
  ASSERT_EQ(out.updated[1].size(), 1U);
  EXPECT_EQ(out.updated[1].front().call(), 7U);
  ASSERT_EQ(out.refused_calls[1].size(), 1U);
  EXPECT_EQ(out.refused_calls[1].front().call(), 8U);
}

TEST_F(CallReceiptsTest, ActorFrameworksGetNone) {
  auto framework = with_task(false);
  kill(framework, "t");
  release_log();
  EXPECT_THAT(confirmed(framework), IsEmpty());
}

} // namespace
} // namespace agora
