// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/placement/launch_queue.hpp"

#include <gmock/gmock.h>

namespace agora::kit {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class open_queue : public launch_queue {
public:
  using launch_queue::answer;
  using launch_queue::defer;
  using launch_queue::launch_queue;
  using launch_queue::want;

private:
  v1::Demand describe(const std::string& /*key*/) override {
    return {};
  }
};

class LaunchQueueTest : public testing::Test {
public:
  std::vector<std::string> call_types() {
    std::vector<std::string> types;
    for (const auto& call : queue.take_calls())
      types.push_back(v1::scheduler::Call::Type_Name(call.type()));
    return types;
  }

  void decline_an_offer() {
    v1::scheduler::Event::Offers batch;
    batch.add_offers()->mutable_allocation_info()->set_role("*");
    offer_round round{batch, commits};
    queue.answer(round.offers, false);
  }

  timestamp now = 0;
  commit_queue commits;
  open_queue queue{"*", commits, now};
};

TEST_F(LaunchQueueTest, AsksForOffersOnlyWhileOrdinaryTasksWait) {
  queue.want("preemptible", {.is_preemptible = true}, "*");
  EXPECT_THAT(call_types(), ElementsAre("SUPPRESS"));
  queue.want("a", {}, "*");
  queue.want("b", {}, "*");
  EXPECT_THAT(call_types(), ElementsAre("REVIVE"));
  queue.stated().withdraw("a");
  EXPECT_THAT(call_types(), IsEmpty());
  queue.stated().withdraw("b");
  EXPECT_THAT(call_types(), ElementsAre("SUPPRESS"));
  queue.subscribed();
  EXPECT_THAT(call_types(), ElementsAre("SUPPRESS"));
}

TEST_F(LaunchQueueTest, DeclinesAfterASuppressAndBeforeARevive) {
  decline_an_offer();
  queue.want("a", {}, "web");
  EXPECT_THAT(call_types(),
              ElementsAre("UPDATE_FRAMEWORK", "SUPPRESS", "DECLINE", "REVIVE"));
}

TEST_F(LaunchQueueTest, AsksAgainOnceWhenTheLogHasCaughtUp) {
  queue.want("a", {}, "*");
  call_types();
  commits.write("key", std::string(launch_backlog_bytes, 'x'));
  decline_an_offer();
  EXPECT_THAT(call_types(), ElementsAre("DECLINE"));
  EXPECT_LT(queue.next_deadline(), queue.stated().next_deadline());
  commits.take();
  EXPECT_THAT(call_types(), ElementsAre("REVIVE"));
  EXPECT_EQ(queue.next_deadline(), queue.stated().next_deadline());
  decline_an_offer();
  EXPECT_THAT(call_types(), ElementsAre("DECLINE"));
}

TEST_F(LaunchQueueTest, AsksAgainForADeferredOffer) {
  queue.want("a", {}, "*");
  call_types();
  queue.defer("a", "*", 50);
  EXPECT_THAT(call_types(), IsEmpty());
  EXPECT_EQ(queue.next_deadline(), 50);
  now = 50;
  EXPECT_THAT(call_types(), ElementsAre("REVIVE"));
}

} // namespace
} // namespace agora::kit
