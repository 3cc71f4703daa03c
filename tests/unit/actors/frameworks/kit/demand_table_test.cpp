// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/placement/demand_table.hpp"
#include "actors/frameworks/kit/placement/offer_round.hpp"
#include "tests/support/stated_demands.hpp"

#include <gmock/gmock.h>

namespace agora::kit {
namespace {

class DemandTableTest : public testing::Test {
protected:
  std::map<std::string, v1::Demand> stated_after(timestamp span) {
    now_ += span;
    table.flush();
    while (auto next = commits_.take())
      std::ranges::move(next->calls, std::back_inserter(sent_));
    return stated_demands(sent_);
  }

  void report(const std::string& key, v1::DemandStatus::State state) {
    table.take_statuses(
      demands_event(table.name_of(key), state, "why").demands());
  }

  void fill_backlog() {
    commits_.write("key", std::string(launch_backlog_bytes, 'x'));
  }

private:
  timestamp now_ = 0;
  commit_queue commits_;
  std::vector<v1::scheduler::Call> sent_;

protected:
  demand_table table{commits_, now_, [](const std::string& key) {
                       v1::Demand made;
                       made.set_label(key);
                       return made;
                     }};
};

TEST_F(DemandTableTest, OrdinaryTasksAskOnlyWhenOffersStop) {
  table.want("a", {});
  table.postpone("a", 100);
  EXPECT_EQ(table.next_deadline(), 100 + demand_delay);
  EXPECT_EQ(stated_after(demand_delay).size(), 0U);
  EXPECT_EQ(stated_after(100).size(), 1U);
  table.withdraw("a");
  EXPECT_EQ(stated_after(0).size(), 0U);
  EXPECT_FALSE(table.next_deadline());
}

TEST_F(DemandTableTest, AFewDemandsTakeTurnsWhileTheLogIsBehind) {
  for (int i = 0; i < 20; ++i)
    table.want(std::to_string(i), {});
  std::set<std::string> seen;
  for (int round = 0; round < 5; ++round) {
    fill_backlog();
    auto stated = stated_after(1'000);
    EXPECT_EQ(stated.size(), 8U);
    for (const auto& [key, demand] : stated) {
      seen.insert(key);
      report(key, v1::DemandStatus::WAITING);
    }
  }
  EXPECT_EQ(seen.size(), 20U);
  EXPECT_EQ(stated_after(1'000).size(), 20U);
}

TEST_F(DemandTableTest, OnlyAPriorityGetsAFreedSlotAtOnceWhileTheLogIsBehind) {
  for (int i = 0; i < 20; ++i)
    table.want(std::to_string(i), {});
  fill_backlog();
  for (const auto& entry : stated_after(1'000))
    table.withdraw(entry.first);
  table.want("urgent", {.priority = 1});
  EXPECT_THAT(stated_after(demand_delay),
              testing::ElementsAre(testing::Key("urgent")));
  EXPECT_EQ(stated_after(500).size(), 8U);
}

TEST_F(DemandTableTest, RepeatsARefusedDemandAlsoIfTheClockGoesBack) {
  table.want("a", {.is_preemptible = true});
  stated_after(0);
  for (auto step : {1'000, -3'600'000}) {
    report("a", v1::DemandStatus::REFUSED);
    EXPECT_EQ(stated_after(0).size(), 0U);
    EXPECT_EQ(table.explain("a"), "the master refuses its demand (why)");
    EXPECT_EQ(stated_after(step).size(), 1U);
  }
}

TEST_F(DemandTableTest, DemandsBeyondTheLimitTakeTurns) {
  constexpr auto count = 3 * stated_demands_limit;
  for (size_t i = 0; i < count; ++i)
    table.want(std::to_string(i), {});
  std::set<std::string> seen;
  for (int round = 0; round < 5; ++round) {
    auto stated = stated_after(1'000);
    EXPECT_EQ(stated.size(), stated_demands_limit);
    EXPECT_TRUE(stated.contains("0"));
    for (const auto& [key, demand] : stated) {
      seen.insert(key);
      report(key, v1::DemandStatus::WAITING);
    }
  }
  EXPECT_EQ(seen.size(), count);
}

} // namespace
} // namespace agora::kit
