// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/frameworks/job/machine_fixture.hpp"

namespace agora::jobs {
namespace {

constexpr auto each_minute = "schedule: '* * * * *'";
constexpr timestamp minutes_per_year = 525'600;

TEST_F(JobMachineTest, StartsOnTimeAndWantsOffersOnlyThen) {
  deploy("/a", each_minute);
  wait(one_minute - 1);
  EXPECT_THAT(take(Call::REVIVE), IsEmpty());
  take(Call::SUPPRESS);
  wait(1);
  EXPECT_EQ(take(Call::REVIVE).size(), 1U);
  EXPECT_EQ(overdue_since(view(), *view().jobs.find("/a")), now);
  auto task = launch("/a");
  EXPECT_EQ(take(Call::SUPPRESS).size(), 1U);
  EXPECT_THAT(values({task}, "AGORA_JOB_PLANNED_AT"),
              ElementsAre("2027-01-01T00:01:00.000Z"));
  finish(task);
  EXPECT_THAT(events.back().json(), HasSubstr("SUCCEEDED"));
  fail_over();
  EXPECT_EQ(history("/a"), "SUCCEEDED");
  EXPECT_EQ(machine->next_deadline(), now + one_minute);
}

TEST_F(JobMachineTest, AYearOfDowntimeIsOneRecordThatAnswersForEachTime) {
  deploy("/a", each_minute);
  fail_over(minutes_per_year * one_minute);
  EXPECT_EQ(view().runs.all().size(), 2U);
  EXPECT_EQ(view().jobs.find("/a")->record.skip_count(), minutes_per_year - 1U);
  EXPECT_EQ(record("a.20270704T123400Z").cause(), jobs::Run::MISSED);
  EXPECT_FALSE(find_run(view(), "a.20270704T123401Z"));
  EXPECT_EQ(parse_task_id(launch("/a")).run, "a.20280101T000000Z");
}

TEST_F(JobMachineTest, EndlessRetriesGiveWayToTheNextPlannedRun) {
  deploy("/a", "schedule: '* * * * *', retries: unlimited");
  wait(one_minute);
  report(launch("/a"), v1::TASK_FAILED);
  wait(one_minute);
  EXPECT_EQ(history("/a"), "TASK_FAILED WAITING");
  report(launch("/a"), v1::TASK_FAILED);
  wait(one_minute / 2);
  // A retry that is running is neither killed nor a reason to skip.
  auto retry_task = launch("/a");
  wait(one_minute / 2);
  EXPECT_THAT(take_kills(), IsEmpty());
  EXPECT_THAT(offer(), IsEmpty());
  fail_over();
  report(retry_task, v1::TASK_FAILED);
  EXPECT_EQ(parse_task_id(launch("/a")).run, "a.20270101T000300Z");
}

TEST_F(JobMachineTest, RetriesOneMissedTime) {
  deploy("/a", each_minute);
  fail_over(5 * one_minute);
  finish(launch("/a"));
  retry("a.20270101T000200Z");
  EXPECT_EQ(parse_task_id(launch("/a")).run, "a.20270101T000200Z");
  EXPECT_EQ(history("/a"), "MISSED SUCCEEDED MISSED MISSED RUNNING");
}

TEST_F(JobMachineTest, CatchesUpOnAllTimesInOrder) {
  deploy("/a", "schedule: {cron: '* * * * *', catchUp: all}");
  fail_over(30 * one_minute + 1);
  EXPECT_LT(view().runs.active().size(), 20U);
  wait(one_minute);
  for (int minute = 1; minute <= 31; ++minute) {
    auto task = launch("/a");
    EXPECT_EQ(record(parse_task_id(task).run).planned_at(),
              new_year + minute * one_minute);
    finish(task);
  }
  EXPECT_THAT(offer(), IsEmpty());
}

TEST_F(JobMachineTest, TimesWithoutAMasterAreMissed) {
  deploy("/a", each_minute);
  machine->disconnected();
  wait(3 * one_minute);
  machine->subscribed({});
  settle();
  EXPECT_EQ(history("/a"), "MISSED MISSED WAITING");
}

TEST_F(JobMachineTest, KeepsTheStartingDeadlineOrSaysSo) {
  deploy("/a", "schedule: {cron: '* * * * *', startingDeadline: 10}");
  wait(2 * one_minute);
  report(offer().at(0), v1::TASK_DROPPED, TaskStatus::REASON_INVALID_OFFERS);
  wait(one_minute);
  auto task = offer().at(0);
  wait(11'000);
  report(task, v1::TASK_RUNNING);
  EXPECT_EQ(history("/a"), "DEADLINE DEADLINE RUNNING");
  EXPECT_TRUE(record(parse_task_id(task).run).started_late());
}

TEST_F(JobMachineTest, ForbidSkipsBehindAPlannedRunButNotBehindAManualOne) {
  deploy("/a", each_minute);
  start("/a");
  auto manual = launch("/a");
  EXPECT_EQ(start("/a"), "conflict");
  wait(3 * one_minute);
  EXPECT_THAT(offer(), IsEmpty());
  finish(manual);
  launch("/a");
  EXPECT_EQ(history("/a"), "SUCCEEDED RUNNING OVERLAP OVERLAP");
}

TEST_F(JobMachineTest, ARunThatEndedDuringDowntimeCostsNoPlannedTime) {
  deploy("/a", each_minute);
  wait(one_minute);
  auto task = launch("/a");
  fail_over(one_minute + 1);
  EXPECT_THAT(offer(), IsEmpty());
  finish(task);
  launch("/a");
}

TEST_F(JobMachineTest, ReplaceWaitsForTheOldTaskAndRepeatsItsKill) {
  deploy("/a", "schedule: '* * * * *', overlap: replace");
  wait(one_minute);
  auto task = launch("/a");
  wait(one_minute);
  EXPECT_THAT(take_kills(), ElementsAre(task));
  fail_over();
  EXPECT_THAT(take_kills(), ElementsAre(task));
  EXPECT_THAT(offer(), IsEmpty());
  report(task, v1::TASK_KILLED);
  launch("/a");
  EXPECT_EQ(history("/a"), "REPLACED RUNNING");
}

TEST_F(JobMachineTest, SuspendedTimesShareARecordAndAreNotMadeUp) {
  deploy("/a", "schedule: '* * * * *', suspended: true");
  wait(3 * one_minute);
  EXPECT_FALSE(machine->commands().set_suspended("/a", false));
  settle();
  wait(one_minute);
  EXPECT_EQ(history("/a"), "SUSPENDED SUSPENDED SUSPENDED WAITING");
  EXPECT_EQ(view().runs.all().size(), 2U);
}

TEST_F(JobMachineTest, AClockThatGoesBackRepeatsNothing) {
  deploy("/a", each_minute);
  wait(one_minute);
  finish(launch("/a"));
  for (auto back : {one_minute, minutes_per_year * one_minute}) {
    step_clock(-back);
    EXPECT_THAT(explain("/a").reasons.back(), HasSubstr("has gone back"));
    wait(back);
    EXPECT_EQ(history("/a"), "SUCCEEDED");
  }
}

TEST_F(JobMachineTest, ResumesOnceAClockThatWasFarAheadIsCorrected) {
  deploy("/a", each_minute);
  step_clock(minutes_per_year * one_minute);
  finish(launch("/a"));
  step_clock((2 - minutes_per_year) * one_minute);
  wait(one_minute);
  EXPECT_EQ(history("/a"), "MISSED MISSED SUCCEEDED WAITING");
}

TEST_F(JobMachineTest, ATimeThatRanEarlyDoesNotRunAgain) {
  constexpr timestamp day = 1440 * one_minute;
  deploy("/a", "schedule: '@daily', history: 2");
  step_clock(2 * day);
  finish(launch("/a"));
  step_clock(-2 * day);
  wait(day);
  finish(launch("/a"));
  answer(machine->commands().mark_successful("/a"));
  wait(day);
  EXPECT_THAT(offer(), IsEmpty());
  wait(day);
  launch("/a");
}

TEST_F(JobMachineTest, NoSeriesHidesATimeThatRanEarly) {
  deploy("/a", each_minute);
  step_clock(300 * one_minute);
  auto ran_at = now;
  finish(launch("/a"));
  step_clock(-300 * one_minute);
  step_clock(600 * one_minute);
  EXPECT_TRUE(find_series(view(), "/a", ran_at - one_minute));
  EXPECT_FALSE(find_series(view(), "/a", ran_at));
  EXPECT_TRUE(find_series(view(), "/a", ran_at + one_minute));
}

TEST_F(JobMachineTest, AMissingZoneHoldsOnlyItsJob) {
  deploy("/a", each_minute);
  deploy("/b", each_minute);
  auto job = view().jobs.find("/a")->definition();
  job.mutable_schedule()->set_timezone("Mars/Olympus");
  stored.at("definition/a@1") = job.SerializeAsString();
  fail_over(one_minute);
  launch("/b");
  EXPECT_THAT(explain("/a").reasons.back(), HasSubstr("Mars/Olympus"));
}

} // namespace
} // namespace agora::jobs
