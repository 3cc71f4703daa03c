// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/api_frontend.hpp"
#include "actors/frameworks/kit/companion_gate.hpp"
#include "tests/actor/frameworks/counter_scheduler.hpp"
#include "tests/support/recorded_reply.hpp"

#include <gmock/gmock.h>

namespace agora::counter {

namespace {

using presence = kit::companion_record::presence;

/// A scheduler with only metrics, whose companion is a counter.
struct companion_owner : kit::scheduler_api {
  explicit companion_owner(const std::string& role = "")
    : record("counter", role, machine.queue) {
    frontend.set_role({scheduler_role::kind::active});
    frontend.set_loaded();
  }

  std::vector<kit::api_route> routes() final {
    auto metrics = [](const kit::api_call&) {
      return kit::route_result{http_response{
        200, {{"Content-Type", kit::prometheus_type}}, "own 1\n"}};
    };
    return {{"GET",
             "metrics",
             "metrics",
             permission::view_metrics,
             {metrics, kit::route_kind::local}}};
  }

  std::shared_ptr<recorded_reply> ask(const char* method,
                                      const char* target = "/runs") {
    auto reply = std::make_shared<recorded_reply>();
    frontend.handle({method, target, {}, {}, {}}, reply);
    return reply;
  }

  void report_no_children() {
    v1::scheduler::Event event;
    event.mutable_frameworks()->set_begins_snapshot(true);
    event.mutable_frameworks()->set_ends_snapshot(true);
    EXPECT_FALSE(record.handle(event));
    for (auto& again : gate.settle())
      frontend.handle(std::move(again.request), again.reply);
  }

  kit::commit next_commit() {
    return machine.queue.take().value_or(kit::commit{});
  }

  counter_machine machine;
  kit::companion_record record;
  kit::companion_gate gate{"counter", *this, record, [] {
                             return make_counter(0);
                           }};
  kit::api_frontend frontend{{"owner", "own:1", "", ""}, machine, gate};
};

TEST(Companion, FirstChangeWaitsUntilTheCompanionIsStoredAndActive) {
  companion_owner owner;
  EXPECT_EQ(owner.ask("GET")->response.body, "0");
  EXPECT_EQ(owner.record.state(), presence::absent);
  auto change = owner.ask("POST");
  EXPECT_EQ(owner.record.state(), presence::requested);
  auto commit = owner.next_commit();
  EXPECT_TRUE(commit.writes.contains("companion/counter"));
  commit.replies.at(0)();
  EXPECT_EQ(owner.record.state(), presence::present);
  EXPECT_EQ(change->response.status, 0);
  owner.gate.open([](const kit::api_request& got) {
    got.reply->send(kit::text_response(got.request.method));
  });
  EXPECT_EQ(change->response.body, "POST");
}

TEST(Companion, RequestsWaitWithinLimits) {
  companion_owner owner;
  ASSERT_TRUE(owner.record.load("companion/counter"));
  auto first = owner.ask("GET");
  for (size_t i = 1; i < kit::companion_gate::held_limit; ++i)
    owner.ask("GET");
  EXPECT_EQ(owner.ask("GET")->response.status, 503);
  EXPECT_EQ(first->response.status, 0);
  owner.gate.set_time(owner.gate.next_deadline().value_or(0));
  EXPECT_TRUE(owner.gate.settle().empty());
  EXPECT_EQ(first->response.status, 503);
}

TEST(Companion, FailureShowsInAnswersAndMetrics) {
  companion_owner owner;
  EXPECT_EQ(owner.ask("GET", "/metrics")->response.body, "own 1\n");
  ASSERT_TRUE(owner.record.load("companion/counter"));
  owner.gate.close("a corrupt key");
  EXPECT_THAT(owner.ask("GET")->response.body,
              testing::HasSubstr("a corrupt key"));
  EXPECT_THAT(owner.ask("GET", "/metrics")->response.body,
              testing::MatchesRegex("own 1.*agora_counter_up 0\n"));
}

TEST(Companion, OnlyATeardownErasesTheRecord) {
  companion_owner owner;
  ASSERT_TRUE(owner.record.load("companion/counter"));
  owner.record.driver_ended({});
  owner.record.driver_ended(fail(errc::conflict, "Framework failed over"));
  owner.record.driver_ended(fail(errc::shutting_down, "the driver has ended"));
  EXPECT_EQ(owner.record.state(), presence::present);
  owner.record.driver_ended(fail(errc::conflict, "framework f has ended"));
  EXPECT_EQ(owner.record.state(), presence::absent);
  EXPECT_FALSE(owner.next_commit().writes.at("companion/counter").has_value());
}

TEST(Companion, TenantAsksEachLeaderUntilOneDecides) {
  companion_owner owner{"search"};
  auto read = owner.ask("GET");
  owner.ask("POST");
  EXPECT_EQ(read->response.status, 0);
  for (int leader = 0; leader < 2; ++leader) {
    owner.report_no_children();
    EXPECT_EQ(owner.next_commit().calls.at(0).set_child().child().role(),
              "search");
  }
  EXPECT_EQ(read->response.body, "0");
  v1::scheduler::Event refusal;
  refusal.mutable_child_result()->set_name("_counter");
  refusal.mutable_child_result()->set_error("too deep");
  EXPECT_EQ(text_of(owner.record.handle(refusal)), "too deep");
  EXPECT_EQ(owner.ask("GET")->response.body, "0");
}

} // namespace

} // namespace agora::counter
