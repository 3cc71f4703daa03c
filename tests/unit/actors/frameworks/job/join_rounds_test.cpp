// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/frameworks/job/workflow_fixture.hpp"

namespace agora::jobs {
namespace {

/// A "day" lasts an hour here. /a runs 10 minutes into it, and /b 50.
class JobJoinTest : public JobWorkflowTest {
protected:
  void SetUp() override {
    JobWorkflowTest::SetUp();
    deploy("/a", "schedule: '10 * * * *', outputs: [A]");
    deploy("/b", "schedule: '50 * * * *', outputs: [B]");
    deploy("/join", "after: [a, b]");
  }

  void wait_until(int day, int minute) {
    wait(new_year + (day * 60 + minute) * one_minute - now);
  }

  /// Fails the task if it has no outputs, and runs the join if that starts.
  void end_task(const std::string& task, const std::string& outputs = {}) {
    outputs.empty() ? report(task, v1::TASK_FAILED) : finish(task, outputs);
    for (const auto& join : offer()) {
      pairs.push_back(values({join}, "A").at(0) + "+"
                      + values({join}, "B").at(0));
      finish(join);
    }
  }

  void run_a(int day, bool succeeds = true) {
    wait_until(day, 10);
    end_task(launch("/a"), succeeds ? "A=" + std::to_string(day) : "");
  }

  void run_b(int day, bool succeeds = true) {
    wait_until(day, 50);
    end_task(launch("/b"), succeeds ? "B=" + std::to_string(day) : "");
  }

  std::vector<std::string> pairs;
};

INSTANTIATE_TEST_SUITE_P(Failovers, JobJoinTest, ::testing::Bool());

TEST_P(JobJoinTest, NoFailureShiftsThePairs) {
  // The bits say which parents succeed. Each value follows each other one.
  for (int day = 0;
       int bits : {2, 3, 3, 1, 3, 0, 0, 1, 1, 2, 2, 1, 0, 2, 0, 3, 2}) {
    run_a(day, (bits & 1) != 0);
    run_b(day++, (bits & 2) != 0);
  }
  EXPECT_THAT(pairs, ElementsAre("1+1", "2+2", "4+4", "15+15"));
}

TEST_P(JobJoinTest, ASkippedTimeDoesNotShiftThePairs) {
  deploy("/a", "schedule: '10 * * * *', outputs: [A], suspended: true");
  run_b(0);
  deploy("/a", "schedule: '10 * * * *', outputs: [A]");
  run_a(1);
  run_b(1);
  EXPECT_THAT(pairs, ElementsAre("1+1"));
}

TEST_P(JobJoinTest, ARetryOrAManualRunCompletesItsDay) {
  run_a(0, false);
  auto failed = list_runs(view(), {"/a"})->runs.at(0).id();
  run_b(0);
  run_a(1);
  retry(failed);
  end_task(launch("/a"), "A=0");
  run_b(1);
  run_a(2, false);
  run_b(2);
  start("/a");
  end_task(launch("/a"), "A=2");
  run_a(3);
  run_b(3);
  EXPECT_THAT(pairs, ElementsAre("0+0", "1+1", "2+2", "3+3"));
}

TEST_P(JobJoinTest, ASlowRunLeavesTheNextDayItsSuccess) {
  run_a(0);
  wait_until(0, 50);
  auto slow = launch("/b");
  run_a(1);
  end_task(slow, "B=0");
  run_b(1);
  EXPECT_THAT(pairs, ElementsAre("0+0", "1+1"));
}

TEST_P(JobJoinTest, TheSuccessOfARarerParentWaitsForTheOther) {
  deploy("/b", "schedule: '50 0 * * *', outputs: [B]");
  run_a(0, false);
  run_b(0);
  run_a(1);
  run_a(2);
  EXPECT_THAT(pairs, ElementsAre("1+0"));
}

TEST_P(JobJoinTest, AStepBetweenHasTheTimesOfItsSchedule) {
  deploy("/c", "after: b");
  deploy("/join", "after: [a, c]");
  for (int day = 0; day < 2; ++day) {
    run_a(day, day > 0);
    wait_until(day, 50);
    finish(launch("/b"), "B=" + std::to_string(day));
    end_task(launch("/c"), "unread");
  }
  EXPECT_THAT(pairs, ElementsAre("1+1"));
}

TEST_P(JobJoinTest, AJoinOfAnEarlierReleaseHasRoundsFromItsNextStart) {
  auto old = view().jobs.find("/join")->record;
  old.clear_round_start();
  stored["job/join"] = old.SerializeAsString();
  fail_over();
  for (int day = 0; day < 3; ++day) {
    run_a(day, day != 1);
    run_b(day);
  }
  EXPECT_THAT(pairs, ElementsAre("0+0", "2+2"));
}

} // namespace
} // namespace agora::jobs
