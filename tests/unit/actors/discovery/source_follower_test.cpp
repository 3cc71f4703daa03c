// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/source/source_follower.hpp"
#include "runtime/json/json_value.hpp"
#include "tests/unit/actors/discovery/sample_services.hpp"

namespace agora::discovery {
namespace {

class SourceFollowerTest : public testing::Test {
protected:
  /// The next request, after any pause.
  source_request next() {
    now = std::max(now, follower.next_deadline());
    return follower.take_requests(now).at(0);
  }

  void answer(const source_request& to, const result<http_response>& with) {
    follower.take_answer(to.tag, with, now);
  }

  source_request open_stream() {
    answer(next(), http_response{
                     200, {}, R"({"framework":"f","epoch":"e","sequence":4})"});
    auto stream = next();
    follower.take_data(stream.tag, "\r\n", now);
    return stream;
  }

  static std::string event(int sequence) {
    return "data: {\"sequence\":" + std::to_string(sequence) + "}\r\n\r\n";
  }

  source_follower follower{{"http://a", "http://b"}, "me"};
  steady_time now{std::chrono::hours{1}};
};

TEST_F(SourceFollowerTest, ResumesAfterTheLastWholeEventAtTheNextScheduler) {
  auto stream = open_stream();
  for (auto byte : event(5) + "data: {\"seq")
    follower.take_data(stream.tag, {&byte, 1}, now);
  answer(stream, fail(errc::io_failed, "reset"));
  auto update = follower.take_update().value_or(source_update{});
  EXPECT_EQ(update.changes.size(), 1U);
  EXPECT_FALSE(update.is_live);
  auto again = next().request;
  EXPECT_EQ(again.target, "http://b/agora/catalog/events");
  EXPECT_EQ(field_value(again.headers, "Last-Event-ID"), "e-5");
}

TEST_F(SourceFollowerTest, LeavesAFrozenSchedulerThatAStandbyStillNames) {
  using namespace std::chrono_literals;
  auto relayed = next();
  EXPECT_EQ(relayed.timeout, 4s);
  answer(relayed, fail(errc::timeout, "frozen"));
  for (int round = 0; round < 10; ++round) {
    EXPECT_EQ(next().request.target, "http://b/agora/catalog/events");
    EXPECT_EQ(follower.next_deadline(), now + 2s);
    EXPECT_TRUE(follower.take_requests(now += 2s).empty());
    auto standby = next();
    EXPECT_EQ(standby.request.target, "http://a/agora/catalog/events");
    answer(standby, http_response{round < 9 ? 307 : 410,
                                  {{"X-Marathon-Leader", "http://b"}}});
  }
  auto snapshot = next();
  EXPECT_EQ(snapshot.request.target, "http://a/agora/catalog");
  EXPECT_EQ(snapshot.timeout, 8s) << "a large catalog must get through";
}

TEST_F(SourceFollowerTest, GapOrRefusedResumeReadsASnapshot) {
  auto stream = open_stream();
  follower.take_data(stream.tag, event(6), now);
  follower.take_data(stream.tag, event(5), now);
  EXPECT_TRUE(follower.take_update().value_or(source_update{}).changes.empty());
  answer(open_stream(), http_response{410});
  EXPECT_EQ(next().request.target, "http://a/agora/catalog");
}

TEST_F(SourceFollowerTest, OtherServersAnswerIsNoEmptyCatalog) {
  answer(next(), http_response{200, {}, "{}"});
  EXPECT_FALSE(follower.take_update().value_or(source_update{}).snapshot);
}

TEST_F(SourceFollowerTest, SendsFindingsOnceAndLeavesADeposedScheduler) {
  open_stream();
  follower.set_report({{}, std::make_shared<catalog::Findings>()});
  auto report = next();
  EXPECT_THAT(report.request.body, testing::HasSubstr("findings"));
  answer(report, http_response{200, {}, R"({"epoch":"e"})"});
  report = next();
  EXPECT_EQ(report.request.body, "{}");
  answer(report, http_response{200, {}, R"({"epoch":"newer"})"});
  EXPECT_EQ(next().tag.kind, exchange_kind::snapshot);
}

TEST_F(SourceFollowerTest, LeavesALeadersAddressThatAnotherServerHasTaken) {
  for (const auto* body : {"<html>", R"({"framework":"g","epoch":"e"})"}) {
    follower = source_follower{{"http://a"}, "me", "f"};
    answer(open_stream(),
           http_response{307, {{"X-Marathon-Leader", "http://c"}}});
    answer(next(), http_response{410});
    answer(next(), http_response{200, {}, body});
    EXPECT_EQ(next().request.target, "http://a/agora/catalog") << body;
  }
}

TEST_F(SourceFollowerTest, RepeatsTheFindingsOfARefusedReport) {
  open_stream();
  follower.set_report({{}, std::make_shared<catalog::Findings>()});
  answer(next(), http_response{403, {}, "no"});
  EXPECT_THAT(follower.take_update().value_or(source_update{}).error,
              testing::HasSubstr("refused"));
  EXPECT_THAT(next().request.body, testing::HasSubstr("findings"));
}

TEST_F(SourceFollowerTest, SendsEachSampleOnceAndNoneFromBeforeABreak) {
  auto add_sample = [&] {
    follower.set_report(
      {{}, std::make_shared<catalog::Findings>(), {catalog::TrafficSample{}}});
  };
  auto sent_samples = [&] {
    auto sent = next();
    answer(sent, http_response{200, {}, R"({"epoch":"e"})"});
    return (*parse_json(sent.request.body))["traffic"].items().size();
  };
  open_stream();
  add_sample();
  add_sample();
  EXPECT_EQ(sent_samples(), 2U);
  EXPECT_EQ(sent_samples(), 0U);
  add_sample();
  follower.resynchronize(now);
  add_sample();
  open_stream();
  EXPECT_EQ(sent_samples(), 0U);
}

TEST(TenantUrlTest, NeedsTlsAndKeepsItsPath) {
  EXPECT_TRUE(is_safe_tenant_url("https://a.invalid:1/agora/catalog"));
  for (const auto* base : {"", "a.invalid", "http://a.invalid",
                           "https://a.invalid/x?", "https://a.invalid/x#"})
    EXPECT_FALSE(is_safe_tenant_url(std::string{base} + "/agora/catalog"))
      << base;
}

} // namespace
} // namespace agora::discovery
