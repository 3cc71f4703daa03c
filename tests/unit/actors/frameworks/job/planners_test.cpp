// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/planning/attempt_planner.hpp"
#include "actors/frameworks/job/planning/schedule_planner.hpp"
#include "tests/unit/actors/frameworks/job/machine_fixture.hpp"

namespace agora::jobs {
namespace {

TEST(IndexSetTest, AgreesWithAPlainSet) {
  std::mt19937 random{1};
  IndexSet set;
  std::set<uint32_t> reference;
  for (int step = 0; step < 2000; ++step) {
    uint32_t index = random() % 40;
    if (step % 4 != 0) {
      ASSERT_EQ(remove_index(set, index), reference.erase(index) > 0);
    } else {
      uint32_t end = index + random() % 6;
      for (add_indexes(set, index, end); index < end; ++index)
        reference.insert(index);
    }
    ASSERT_EQ(count_indexes(set), reference.size());
    ASSERT_EQ(std::ranges::adjacent_find(set.bounds(), std::greater_equal{}),
              set.bounds().end());
  }
}

TEST(RunIdTest, NamesItsJobAndTime) {
  auto id = make_run_id("/etl/a_b.c", new_year);
  EXPECT_EQ(id, "etl.a_b..c.20270101T000000Z");
  EXPECT_EQ(parse_planned_id(id)->job, "/etl/a_b.c");
  EXPECT_EQ(parse_planned_id(id)->planned_at, new_year);
  for (const auto* other :
       {"", ".", "20270101T000000Z", "a.20271301T000000Z"}) {
    EXPECT_FALSE(parse_planned_id(other)) << other;
    EXPECT_EQ(parse_task_id(std::string{other} + ".x").run, "");
  }
}

TEST(RunIdTest, TellsDotsFromSlashesWithinABoundedLength) {
  for (const auto& job : std::vector<std::string>{
         "/a/b", "/a.b", "/a..b", "/a./b", "/a/.b", "/a./..b.", "/.a", "/a.",
         "/" + std::string(150, '.') + "/b"}) {
    auto id = make_run_id(job, new_year);
    EXPECT_EQ(job_of_run(id), job);
    EXPECT_LE(id.rfind('.'), 160U);
  }
}

TEST(SchedulePlannerTest, ARunMayStartExactlyAtItsDeadline) {
  Job job;
  job.mutable_schedule()->set_starting_deadline_seconds(10);
  auto times = *schedule::parse_cron("* * * * *", cron_dialect::vixie, {});
  auto at = new_year + one_minute;
  EXPECT_FALSE(plan_schedule(job, times, new_year, at - 1));
  EXPECT_EQ(plan_schedule(job, times, new_year, at + 10'000),
            (schedule_step{at, at}));
  EXPECT_EQ(plan_schedule(job, times, new_year, at + 10'001),
            (schedule_step{at, at, jobs::Run::DEADLINE}));
}

TEST(AttemptPlannerTest, BacksOffUpToItsLimits) {
  auto job = valid_job(job_keys("retries: unlimited, retryDeadline: 400"));
  auto retry_at = [&](uint32_t failures, timestamp now) {
    Attempt attempt;
    attempt.set_failures(failures);
    return plan_attempt(job, {}, attempt, attempt_outcome::failed, now)
      .retry_at;
  };
  EXPECT_EQ(retry_at(0, 0), 1'000);
  EXPECT_EQ(retry_at(3, 0), 8'000);
  EXPECT_EQ(retry_at(1'000'000, 0), 300'000);
  EXPECT_EQ(retry_at(0, 399'001), std::nullopt);
  job.set_backoff_seconds(0);
  EXPECT_EQ(retry_at(1'000'000, 5), 5);
}

TEST(AttemptPlannerTest, GivesUpAnIndexThatIsAlwaysLost) {
  Attempt attempt;
  attempt.set_losses(attempt_losses_limit);
  EXPECT_EQ(plan_attempt({}, {}, attempt, attempt_outcome::lost, 0).failure,
            jobs::Run::LOST);
}

} // namespace
} // namespace agora::jobs
