// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/checks/reach_table.hpp"
#include "actors/discovery/routing/route_table.hpp"
#include "runtime/contract/codes.hpp"
#include "tests/unit/actors/discovery/sample_services.hpp"

#include <random>

namespace agora::discovery {
namespace {

class ReachTest : public testing::Test {
protected:
  ReachTest() {
    web.mutable_definition()->mutable_ports(0)->set_is_watched(true);
  }

  void put(const std::set<int>& routed = {0}) {
    table.put("f/web", std::make_shared<catalog::Service>(web), routed);
  }

  /// @returns how many probes there were.
  size_t play(std::chrono::milliseconds length, probe_outcome outcome) {
    size_t probes = 0;
    for (auto end = now + length; now < end;
         now += std::chrono::milliseconds{10})
      for (const auto& one : table.take_probes(now)) {
        table.take_result(
          {one.id, outcome, one.request.empty() ? 0 : page_status}, now);
        if (!one.request.empty())
          requests.push_back(one.request);
        ++probes;
      }
    return probes;
  }

  std::string reported(const std::string& framework = "f") const {
    catalog::Report report;
    table.report(framework, report);
    if (report.reaches().empty())
      return "nothing";
    const auto& one = report.reaches(0);
    if (one.is_down())
      return "down";
    if (one.has_page_failure())
      return std::to_string(one.page_failure());
    return one.answers() ? "answers" : "unknown";
  }

  catalog::Service web = sample("/web");
  uint32_t page_status = 200;
  std::vector<std::string> requests;
  reach_table table;
  steady_time now = steady_time{} + std::chrono::hours{1};
};

TEST_F(ReachTest, AsksForThePageUntilItWorksAndAgainInARelease) {
  web.mutable_definition()->mutable_ports(0)->set_page_host("web.example");
  put();
  play(std::chrono::milliseconds{10}, probe_outcome::answered);
  EXPECT_EQ(reported(), "unknown");
  for (uint32_t failure : {500, 0}) {
    auto version = table.version_of("f");
    page_status = failure;
    play(std::chrono::seconds{2}, probe_outcome::answered);
    EXPECT_EQ(reported(), std::to_string(failure));
    EXPECT_NE(table.version_of("f"), version);
  }
  EXPECT_TRUE(
    requests.at(0).starts_with("GET / HTTP/1.1\r\nHost: web.example\r\n"));
  page_status = 404;
  play(std::chrono::seconds{2}, probe_outcome::answered);
  page_status = 503;
  play(std::chrono::minutes{1}, probe_outcome::answered);
  EXPECT_EQ(reported(), "nothing");
  auto successor = web.instances(0);
  successor.set_id("~successor");
  successor.set_awaits_answer(true);
  *web.add_instances() = successor;
  put();
  play(std::chrono::seconds{16}, probe_outcome::answered);
  catalog::Report report;
  table.report("f", report);
  ASSERT_GE(report.reaches_size(), 2);
  EXPECT_EQ(report.reaches(0).page_failure(), 503U);
}

TEST_F(ReachTest, AsksForThePageAsAClientWould) {
  auto& app = *web.mutable_definition();
  app.mutable_ports(0)->set_page_host("web.example");
  auto request = [&] {
    requests.clear();
    put();
    play(std::chrono::seconds{1}, probe_outcome::answered);
    return requests.at(0);
  };
  app.mutable_http()->set_prefix("/api");
  EXPECT_TRUE(request().starts_with("GET /api/ HTTP/1.1\r\n"));
  app.mutable_http()->set_strip_prefix(true);
  EXPECT_TRUE(request().starts_with(
    "GET / HTTP/1.1\r\nHost: web.example\r\nX-Forwarded-Proto: https\r\n"));
  app.clear_http();
  auto& label = *app.add_labels();
  label.set_key("HAPROXY_0_PATH");
  label.set_value("/shop /cart");
  EXPECT_TRUE(request().starts_with("GET /shop HTTP/1.1\r\n"));
  label.set_value("/a\r\nX:y");
  EXPECT_TRUE(request().starts_with("GET / HTTP/1.1\r\n"));
}

TEST_F(ReachTest, SendsNoHostThatWouldAddLinesToTheRequest) {
  web.mutable_definition()->mutable_ports(0)->set_page_host("a\r\nX: y");
  put();
  play(std::chrono::seconds{1}, probe_outcome::answered);
  EXPECT_TRUE(requests.empty());
}

TEST_F(ReachTest, NamesAnAwaitedInstanceUntilItsWaitIsOver) {
  web.mutable_instances(0)->set_state(catalog::Instance::STARTING);
  put();
  EXPECT_EQ(play(std::chrono::seconds{1}, probe_outcome::answered), 0U);
  web.mutable_instances(0)->set_awaits_answer(true);
  put();
  play(std::chrono::seconds{1}, probe_outcome::refused);
  EXPECT_EQ(reported(), "unknown");
  EXPECT_EQ(reported("other"), "nothing");
  play(std::chrono::milliseconds{100}, probe_outcome::answered);
  EXPECT_EQ(reported(), "answers");
  web.mutable_instances(0)->set_awaits_answer(false);
  web.mutable_instances(0)->set_state(catalog::Instance::READY);
  put();
  EXPECT_EQ(reported(), "nothing");
}

TEST_F(ReachTest, FindsASiteThatHangsWithFourProbesAMinute) {
  put();
  EXPECT_EQ(play(std::chrono::seconds{60}, probe_outcome::answered), 4U);
  play(std::chrono::seconds{2}, probe_outcome::hung);
  EXPECT_EQ(reported(), "nothing");
  play(std::chrono::seconds{3}, probe_outcome::hung);
  EXPECT_EQ(reported(), "down");
  play(std::chrono::seconds{3}, probe_outcome::answered);
  EXPECT_EQ(reported(), "nothing");
}

TEST_F(ReachTest, ProbesOnlyThePortsThatItRoutesByADomain) {
  web.mutable_instances(0)->set_awaits_answer(true);
  put({});
  EXPECT_EQ(reported(), "answers");
  EXPECT_FALSE(table.next_deadline());
  web.mutable_definition()->mutable_ports(0)->set_is_watched(false);
  put();
  EXPECT_EQ(reported(), "nothing");
  EXPECT_FALSE(table.next_deadline());
}

TEST_F(ReachTest, LocalErrorsSettleOnlyAnInstanceThatNeverAnswered) {
  put();
  play(std::chrono::seconds{10}, probe_outcome::unknown);
  EXPECT_EQ(reported(), "down");
  play(std::chrono::seconds{3}, probe_outcome::answered);
  play(std::chrono::seconds{60}, probe_outcome::unknown);
  EXPECT_EQ(reported(), "nothing");
}

TEST_F(ReachTest, AnOutageDoesNotCrowdOutARelease) {
  for (int i = 0; i < reach_table::report_limit; ++i)
    table.put("f/a" + std::to_string(i),
              std::make_shared<catalog::Service>(web), {0});
  play(std::chrono::seconds{10}, probe_outcome::refused);
  web.mutable_instances(0)->set_awaits_answer(true);
  put({});
  EXPECT_EQ(reported(), "answers");
}

TEST_F(ReachTest, AnOutageGoesBeforeWhatIsNotKnown) {
  put();
  play(std::chrono::seconds{10}, probe_outcome::refused);
  for (int i = 0; i < reach_table::report_limit; ++i)
    table.put("f/a" + std::to_string(i),
              std::make_shared<catalog::Service>(web), {0});
  catalog::Report report;
  table.report("f", report);
  EXPECT_EQ(report.reaches_size(), reach_table::report_limit);
  EXPECT_EQ(reported(), "down");
}

TEST_F(ReachTest, ALastingOutageAsksForNoFurtherReport) {
  put();
  play(std::chrono::seconds{10}, probe_outcome::refused);
  auto version = table.version_of("f");
  put();
  table.put("g/web", std::make_shared<catalog::Service>(web), {0});
  EXPECT_GT(play(std::chrono::seconds{10}, probe_outcome::refused), 0U);
  EXPECT_EQ(table.version_of("f"), version);
}

TEST_F(ReachTest, NoReportChangesWithoutItsVersion) {
  std::mt19937 random{1};
  auto pick = [&](uint32_t count) {
    return random() % count;
  };
  std::map<uint64_t, std::string> reports;
  for (int step = 0; step < 2'000; ++step) {
    auto id = "/" + std::to_string(pick(3));
    web.mutable_instances(0)->set_id(id);
    web.mutable_instances(0)->set_awaits_answer(pick(2) == 0);
    if (pick(2) == 0)
      play(std::chrono::milliseconds{pick(5'000)},
           pick(2) == 0 ? probe_outcome::answered : probe_outcome::refused);
    else
      table.put("f" + id,
                pick(4) == 0 ? nullptr
                             : std::make_shared<catalog::Service>(web),
                pick(4) == 0 ? std::set<int>{} : std::set{0});
    catalog::Report report;
    table.report("f", report);
    auto text = report.ShortDebugString();
    ASSERT_EQ(reports.try_emplace(table.version_of("f"), text).first->second,
              text);
  }
  EXPECT_GT(reports.size(), 100U);
}

TEST(NextRoutes, AreRefusedUntilTheRivalGivesUpItsDomain) {
  route_table routes{{}};
  auto put = [&](const std::string& id, const std::string& host,
                 const std::string& next) {
    auto service = sample(id, {{"0_VHOST", host}});
    if (!next.empty())
      *service.mutable_definition()->mutable_next()
        = sample(id, {{"0_VHOST", next}}).definition();
    routes.put("f" + id, std::make_shared<catalog::Service>(service));
    routes.take_changes();
  };
  put("/a", "a", "");
  put("/b", "b", "a");
  ASSERT_TRUE(routes.findings().contains("f/b"));
  EXPECT_EQ(routes.findings().at("f/b").at(0).code, codes::next_refused);
  EXPECT_EQ(routes.routed_ports("f/b"), std::set{0});
  put("/a", "a", "c");
  EXPECT_EQ(routes.findings().at("f/b").at(0).code, codes::domain_taken);
  put("/a", "a", "b");
  EXPECT_TRUE(routes.findings().empty());
}

} // namespace
} // namespace agora::discovery
