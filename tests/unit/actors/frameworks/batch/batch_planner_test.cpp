// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/batch/batch_planner.hpp"
#include "actors/scheduler/scheduler_calls.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace agora {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

v1::Offer offer(const std::string& id, double cpus, double mem) {
  v1::Offer offer;
  offer.mutable_id()->set_value(id);
  *offer.add_resources() = calls::scalar("cpus", cpus);
  *offer.add_resources() = calls::scalar("mem", mem);
  return offer;
}

job_table table_of(const std::vector<job_size>& sizes) {
  std::vector<job> jobs;
  for (auto& size : sizes) {
    auto& next = jobs.emplace_back();
    next.name = "j" + std::to_string(jobs.size());
    next.command = "true";
    next.size = size;
  }
  return job_table{std::move(jobs)};
}

TEST(BatchPlanner, FillsOffersInTheListsOrder) {
  auto table = table_of({{1000, 1000}, {1000, 1000}, {1000, 1000}});
  auto plans = plan_batch({offer("o1", 2, 64), offer("o2", 2, 64)}, table, 0);
  ASSERT_EQ(plans.size(), 2u);
  EXPECT_THAT(plans[0].jobs, ElementsAre(0, 1));
  EXPECT_THAT(plans[1].jobs, ElementsAre(2));
}

TEST(BatchPlanner, RetryPrefersAnotherAgentForALimitedTime) {
  auto table = table_of({{1000, 1000}});
  auto entry = table.at(0).what;
  entry.retries = 1;
  table = job_table{{entry}};
  auto same = offer("o1", 2, 64);
  auto other = offer("o2", 2, 64);
  same.mutable_agent_id()->set_value("bad");
  other.mutable_agent_id()->set_value("good");
  job_table::time_point now{};
  v1::TaskStatus end;
  end.mutable_task_id()->set_value(
    table.launched(0, same.agent_id(), now).text());
  end.set_state(v1::TASK_FAILED);
  ASSERT_EQ(table.updated(end, now), job_table::change::retry);
  auto plans = plan_batch({same, other}, table, 0, now);
  EXPECT_THAT(plans[0].jobs, IsEmpty());
  EXPECT_THAT(plans[1].jobs, ElementsAre(0));
  EXPECT_THAT(plan_batch({same}, table, 0, now + retry_elsewhere_for)[0].jobs,
              ElementsAre(0));
}

TEST(BatchPlanner, PacksExactly) {
  // Ten tenths are one: not so with doubles.
  auto table = table_of(std::vector<job_size>(11, {100, 1000}));
  auto plans = plan_batch({offer("o1", 1, 64)}, table, 0);
  EXPECT_EQ(plans[0].jobs.size(), 10u);
}

TEST(BatchPlanner, SmallJobsPassALargeOne) {
  auto table = table_of({{9000, 1000}, {1000, 1000}});
  auto plans = plan_batch({offer("o1", 2, 64)}, table, 0);
  EXPECT_THAT(plans[0].jobs, ElementsAre(1));
}

TEST(BatchPlanner, MemoryCountsToo) {
  auto table = table_of({{100, 65'000}, {100, 1000}});
  auto plans = plan_batch({offer("o1", 2, 64)}, table, 0);
  EXPECT_THAT(plans[0].jobs, ElementsAre(1));
}

TEST(BatchPlanner, ParallelismCountsActiveJobs) {
  auto table = table_of(std::vector<job_size>(5, {100, 1000}));
  table.launched(0, {}, {});
  auto plans = plan_batch({offer("o1", 9, 99)}, table, 3);
  EXPECT_THAT(plans[0].jobs, ElementsAre(1, 2));
  table.launched(1, {}, {});
  table.launched(2, {}, {});
  plans = plan_batch({offer("o1", 9, 99)}, table, 3);
  EXPECT_THAT(plans[0].jobs, IsEmpty());
}

TEST(BatchPlanner, LooksPastALimitedNumberOfJobs) {
  std::vector<job_size> sizes(planner_lookahead, {9000, 1000});
  sizes.push_back({100, 1000});
  auto plans = plan_batch({offer("o1", 2, 64)}, table_of(sizes), 0);
  EXPECT_THAT(plans[0].jobs, IsEmpty());
}

// What one offer takes travels in one call.
TEST(BatchPlanner, OneOfferTakesALimitedNumberOfJobs) {
  auto table = table_of(std::vector<job_size>(jobs_per_offer + 5, {1, 1}));
  auto plans
    = plan_batch({offer("o1", 99, 999), offer("o2", 99, 999)}, table, 0);
  EXPECT_EQ(plans[0].jobs.size(), jobs_per_offer);
  EXPECT_TRUE(plans[0].is_full);
  EXPECT_EQ(plans[1].jobs.size(), 5u);
  EXPECT_FALSE(plans[1].is_full);
}

TEST(BatchPlanner, OneOfferTakesALimitedLengthOfCommands) {
  std::vector<job> jobs(3);
  for (auto& next : jobs) {
    next.command = std::string(bytes_per_offer * 2 / 3, 'x');
    next.size = {1, 1};
  }
  jobs[1].command += jobs[1].command;
  job_table table{jobs};
  auto plans = plan_batch(
    {offer("o1", 99, 999), offer("o2", 99, 999), offer("o3", 99, 999)}, table,
    0);
  for (size_t i = 0; i < plans.size(); ++i)
    EXPECT_THAT(plans[i].jobs, ElementsAre(i));
}

TEST(BatchPlanner, OffersOfOtherThingsGetNothing) {
  v1::Offer empty;
  empty.mutable_id()->set_value("o1");
  auto plans = plan_batch({empty}, table_of({{100, 1000}}), 0);
  ASSERT_EQ(plans.size(), 1u);
  EXPECT_THAT(plans[0].jobs, IsEmpty());
}

} // namespace
} // namespace agora
