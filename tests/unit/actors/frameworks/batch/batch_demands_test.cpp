// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/batch/batch_demands.hpp"
#include "actors/frameworks/batch/batch_planner.hpp"
#include "actors/frameworks/batch/rank_prefixer.hpp"
#include "actors/scheduler/scheduler_calls.hpp"

#include <gmock/gmock.h>

namespace agora {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Pair;

class BatchDemandsTest : public testing::Test {
protected:
  task_request request(size_t index) const {
    return request_of(table_.at(index), {});
  }

  std::vector<std::string> answer(size_t index, v1::DemandStatus::State state) {
    v1::scheduler::Event event;
    event.set_type(v1::scheduler::Event::DEMANDS);
    book_.observe(event);
    book_.replace({request(index).to_demand("batch", 1)});
    auto& news = *event.mutable_demands()->add_statuses();
    news.set_name(request(index).demand_name());
    news.set_state(state);
    news.set_message("why");
    return book_.observe(event);
  }

  std::vector<size_t> plan(v1::Offer offer) const {
    *offer.add_resources() = calls::scalar("cpus", 4);
    *offer.add_resources() = calls::scalar("mem", 1024);
    *offer.add_resources() = calls::scalar("gpus", 1);
    return plan_batch({offer}, table_, 0, {}, book_).at(0).jobs;
  }

  job_table table_{*parse_jobs(R"(small
{"command": "large", "cpus": 4}
{"command": "train", "gpus": 1, "preemptible": true, "priority": -3}
{"command": "train", "gpus": 1, "preemptible": true, "priority": -3})",
                               {})};
  demand_book book_;
};

TEST_F(BatchDemandsTest, DemandsNoMoreThanMayRun) {
  table_.launched(0, {}, {});
  EXPECT_THAT(count_requests(table_, 0, 10),
              ElementsAre(Pair(request(2), 2), Pair(request(1), 1)));
  EXPECT_THAT(count_requests(table_, 2, 10), ElementsAre(Pair(request(1), 1)));
}

TEST_F(BatchDemandsTest, AJobThatNeverFitsIsReportedOnceAndTakesNoSlot) {
  EXPECT_THAT(answer(1, v1::DemandStatus::NEVER_FITS),
              ElementsAre(HasSubstr("why")));
  EXPECT_THAT(answer(1, v1::DemandStatus::NEVER_FITS), ElementsAre());
  EXPECT_EQ(count_requests(table_, 2, 10, book_)[request(2)], 1U);
}

TEST_F(BatchDemandsTest, SendsOnlyChanges) {
  answer(1, v1::DemandStatus::WAITING);
  EXPECT_FALSE(book_.replace({request(1).to_demand("batch", 1)}));
  EXPECT_EQ(book_.replace({}).value().set_demands().demands(0).count(), 0U);
  EXPECT_FALSE(book_.replace({}));
}

TEST_F(BatchDemandsTest, SmallJobsLeaveTheRoomOfALargeOne) {
  v1::Offer offer;
  offer.set_demand(request(1).demand_name());
  EXPECT_THAT(plan(offer), ElementsAre(1));
}

TEST_F(BatchDemandsTest, OnlyPreemptibleJobsBorrow) {
  v1::Offer offer;
  offer.set_borrowed(true);
  EXPECT_THAT(plan(offer), ElementsAre(2));
}

TEST_F(BatchDemandsTest, APriorityWaitsForItsDemand) {
  EXPECT_THAT(plan({}), ElementsAre(0, 2));
  answer(2, v1::DemandStatus::WAITING);
  EXPECT_THAT(plan({}), ElementsAre(0));
}

TEST_F(BatchDemandsTest, PreemptionUsesNoRetry) {
  v1::TaskStatus news;
  news.set_state(v1::TASK_KILLED);
  news.set_reason(v1::TaskStatus::REASON_CONTAINER_PREEMPTED);
  auto run_once = [&] {
    news.mutable_task_id()->set_value(table_.launched(2, {}, {}).text());
    return table_.updated(news, {});
  };
  for (unsigned i = 0; i < 2 * job_table::drops_limit; ++i)
    ASSERT_EQ(run_once(), job_table::change::retry);
  news.clear_reason();
  EXPECT_EQ(run_once(), job_table::change::failed);
  EXPECT_EQ(table_.at(2).attempts, 1U);
}

TEST_F(BatchDemandsTest, StoresAndChecksItsKeys) {
  EXPECT_EQ(parse_jobs(job_line(table_.at(2).what), {})->at(0),
            table_.at(2).what);
  for (const std::string key :
       {R"("gpus": 0.5)", R"("gpus": -1)", R"("priority": 1001)",
        R"("priority": "high")", R"("preemptible": 1)"})
    EXPECT_FALSE(parse_jobs(R"({"command": "x", )" + key + "}", {})) << key;
}

TEST(RankPrefixerTest, WritesWholeLinesOfBoundedLength) {
  rank_prefixer lines{3};
  EXPECT_EQ(lines.add("a"), "");
  EXPECT_EQ(lines.add("b\n\n"), "[3] ab\n[3] \n");
  EXPECT_EQ(lines.finish(), "");
  const std::string full(rank_prefixer::line_bytes_limit, 'x');
  EXPECT_EQ(lines.add(full + "y"), "[3] " + full + "\n");
  EXPECT_EQ(lines.finish(), "[3] y\n");
}

} // namespace
} // namespace agora
