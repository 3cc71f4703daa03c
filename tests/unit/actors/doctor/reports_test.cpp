// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/doctor/disk_trend.hpp"
#include "actors/doctor/node_probe.hpp"
#include "actors/doctor/survey.hpp"
#include "actors/master/operator/node_report_table.hpp"
#include "runtime/base/logfmt.hpp"
#include "runtime/base/recent_log.hpp"
#include "tests/unit/actors/master/demand_fixture.hpp"

#include <gmock/gmock.h>

namespace agora::doctor {

namespace {

using namespace std::chrono_literals;

TEST(NodeClock, ASlowAnswerIsNoSkew) {
  NodeMessage message;
  message.set_asked_ns(100);
  for (auto [clock, offset] :
       {std::pair{100, 0}, {900, 0}, {950, 50}, {70, -30}}) {
    message.mutable_report()->set_clock_ns(clock);
    EXPECT_EQ(read_report(message.SerializeAsString(), 900)->clock_offset_ns(),
              offset);
  }
  EXPECT_FALSE(read_report("\xff", 900));
  EXPECT_FALSE(read_report(node_probe::request(), 900));
}

TEST(DiskTrend, PredictsSteadyGrowthAndIgnoresOneLargeFile) {
  disk_trend steady;
  disk_trend once;
  std::chrono::steady_clock::time_point now;
  for (uint64_t minute = 0; minute <= 90; ++minute, now += 1min) {
    steady.add(now, 6000 * (100 - minute));
    once.add(now, minute < 40 ? 600'000 : 6000);
    EXPECT_EQ(steady.full_in().has_value(), minute >= 10);
    EXPECT_FALSE(once.full_in());
  }
  EXPECT_EQ(steady.full_in(), 600s);
}

TEST(RecentLog, KeepsWarningsThroughAFloodAndNoFreeText) {
  logfmt::warn("fetch of {} failed agent={} url={} reason=\"{}\" count={}",
               "hush", "a1", "hush", "agent=hush", 7);
  for (int i = 0; i < 200; ++i)
    logfmt::keep_line(spdlog::level::info, std::string(900, 'x'));
  auto lines = logfmt::recent_lines();
  EXPECT_LT(lines.size(), 100U);
  EXPECT_THAT(lines, testing::Contains(testing::EndsWith(
                       "Z warning fetch of [removed] failed agent=a1 "
                       "url=[removed] reason=\"[removed]\" count=7")));
}

using NodeReportTest = test::DemandTest;

TEST_F(NodeReportTest, AllPagesAreReadAndASilentAgentIsAskedOnce) {
  auto silent = attach().session;
  std::vector<session_number> others(260);
  for (size_t i = 0; i < others.size(); ++i)
    others[i] = attach("other" + std::to_string(i)).session;
  const node_probe probe{{}};
  auto ask_leader = [&](const session::ToolRequest& request) {
    auto answer = bench.ask(request);
    for (auto one : others)
      for (const auto& message : bench.take_agent(one))
        if (session::AgentMessage reply; message.has_report_node()) {
          reply.set_node_report(probe.answer(message.report_node()));
          bench.from_agent(one, reply);
        }
    bench.advance(1s);
    return answer;
  };
  for (int run = 0; run < 2; ++run) {
    auto all = survey{ask_leader, {}}.reports({});
    EXPECT_EQ(all->agents_size(), 261);
    EXPECT_EQ(std::count_if(all->agents().begin(), all->agents().end(),
                            [](const auto& one) {
                              return one.second.has_clock_ns();
                            }),
              260);
  }
  EXPECT_EQ(std::ranges::count_if(bench.take_agent(silent),
                                  &session::MasterMessage::has_report_node),
            1);
  EXPECT_EQ(ask("get_node_reports: '\\377'").error().code(),
            "invalid_argument");
}

} // namespace

} // namespace agora::doctor
