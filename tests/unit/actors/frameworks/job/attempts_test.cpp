// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/job_health.hpp"
#include "tests/unit/actors/frameworks/job/machine_fixture.hpp"

namespace agora::jobs {
namespace {

TEST_F(JobMachineTest, ABackoffSurvivesAFailoverAndAClockStep) {
  deploy("/a", "retries: 1, backoffSeconds: 10");
  start("/a");
  auto first = launch("/a");
  report(first, v1::TASK_FAILED);
  report(first, v1::TASK_FAILED);
  fail_over();
  step_clock(-60 * one_minute);
  wait(9'999);
  EXPECT_THAT(offer(), IsEmpty());
  EXPECT_EQ(explain("/a").suspect_task, first);
  wait(1);
  report(launch("/a"), v1::TASK_FAILED,
         TaskStatus::REASON_MAX_COMPLETION_TIME_REACHED);
  EXPECT_EQ(history("/a"), "TIMEOUT");
  EXPECT_THAT(record(parse_task_id(first).run).attempts(1).message(),
              HasSubstr("timeout"));
}

TEST_F(JobMachineTest, AnAttemptKeepsTheCauseOfItsFailure) {
  deploy("/a", "retries: 2");
  auto run = start("/a");
  auto failure = update_of(launch("/a"), v1::TASK_FAILED, {}, "it has no tag");
  failure.mutable_update()->mutable_status()->mutable_cause()->set_kind(
    v1::TaskCause::IMAGE_MISSING);
  handle(failure);
  wait(one_minute);
  report(launch("/a"), v1::TASK_FAILED,
         TaskStatus::REASON_CONTAINER_LIMITATION_MEMORY);
  wait(one_minute);
  report(launch("/a"), v1::TASK_FAILED, {}, "exited with status 3");
  fail_over();
  EXPECT_EQ(record(run).attempts(0).cause(), v1::TaskCause::IMAGE_MISSING);
  EXPECT_EQ(record(run).attempts(1).cause(), v1::TaskCause::OUT_OF_MEMORY);
  EXPECT_FALSE(record(run).attempts(2).has_cause());
}

TEST_F(JobMachineTest, DrainsRebootsAndLostAgentsUseUpNoRetry) {
  deploy("/a", "atMostOnce: false");
  start("/a");
  report(launch("/a"), v1::TASK_KILLED, TaskStatus::REASON_AGENT_DRAINING);
  report(launch("/a"), v1::TASK_FAILED, TaskStatus::REASON_AGENT_RESTARTED);
  wait(1'000);
  report(launch("/a"), v1::TASK_GONE_BY_OPERATOR);
  wait(1'000);
  report(offer().at(0), v1::TASK_KILLED,
         TaskStatus::REASON_TASK_KILLED_DURING_LAUNCH);
  wait(1'000);
  finish(launch("/a"));
  EXPECT_EQ(history("/a"), "SUCCEEDED");
}

TEST_F(JobMachineTest, PrefersTheOriginalFailureToItsReconciliation) {
  deploy("/a");
  auto run = start("/a");
  auto task = launch("/a");
  report(task, v1::TASK_FAILED, TaskStatus::REASON_RECONCILIATION);
  report(task, v1::TASK_FAILED, {}, "exited with status 3");
  EXPECT_EQ(record(run).exit_code(), 3);
  retry(run);
  task = launch("/a");
  report(task, v1::TASK_FAILED, TaskStatus::REASON_RECONCILIATION);
  wait(one_minute);
  report(task, v1::TASK_FAILED, TaskStatus::REASON_RECONCILIATION);
  EXPECT_EQ(history("/a"), "TASK_FAILED");
}

TEST_F(JobMachineTest, KeepsAReturningTaskUnlessItWasReplaced) {
  deploy("/a", "retries: 1");
  start("/a");
  auto task = launch("/a");
  report(task, v1::TASK_UNREACHABLE);
  EXPECT_THAT(offer(), IsEmpty());
  report(task, v1::TASK_RUNNING);
  EXPECT_THAT(offer(100, "a2"), IsEmpty());
  EXPECT_THAT(take_kills(), IsEmpty());
  report(task, v1::TASK_UNREACHABLE);
  wait(1'000);
  launch("/a", "a2");
  take_kills();
  report(task, v1::TASK_RUNNING);
  EXPECT_THAT(take_kills(), ElementsAre(task));
  report(task, v1::TASK_KILLED);
  EXPECT_EQ(history("/a"), "RUNNING");
}

TEST_F(JobMachineTest, AtMostOnceRelaunchesOnlyWhatProvablyNeverRan) {
  deploy("/a", "atMostOnce: true");
  start("/a");
  auto task = offer().at(0);
  wait(one_minute);
  EXPECT_THAT(offer(), IsEmpty());
  EXPECT_THAT(take(Call::RECONCILE).back().DebugString(), HasSubstr(task));
  report(task, v1::TASK_GONE, TaskStatus::REASON_TASK_UNKNOWN);
  report(offer().at(0), v1::TASK_DROPPED, TaskStatus::REASON_RECONCILIATION);
  EXPECT_EQ(history("/a"), "LOST");
}

TEST_F(JobMachineTest, ALaunchThatNeverReachedTheLogIsNoLoss) {
  deploy("/a", "atMostOnce: true");
  start("/a");
  // More than an index may lose, and without a pause between them.
  for (int i = 0; i < 60; ++i) {
    report(offer().at(0), v1::TASK_GONE, TaskStatus::REASON_TASK_UNKNOWN);
    report(offer().at(0), v1::TASK_DROPPED,
           TaskStatus::REASON_MASTER_DISCONNECTED);
  }
  finish(launch("/a"));
  EXPECT_EQ(history("/a"), "SUCCEEDED");
}

TEST_F(JobMachineTest, RefusedLaunchesStillBackOff) {
  deploy("/a", "atMostOnce: true");
  start("/a");
  for (int i = 0; i < 2; ++i)
    report(offer().at(0), v1::TASK_DROPPED, TaskStatus::REASON_INVALID_OFFERS);
  EXPECT_THAT(offer(), IsEmpty());
}

TEST_F(JobMachineTest, AtMostOnceWaitsForItsAgentUntilAUserGivesUp) {
  deploy("/a", "atMostOnce: true, overlap: replace");
  auto run = start("/a");
  report(launch("/a"), v1::TASK_UNREACHABLE);
  start("/a");
  wait(60 * one_minute);
  EXPECT_THAT(offer(100, "a2"), IsEmpty());
  EXPECT_THAT(explain("/a").reasons[0], HasSubstr("unreachable agent a1"));
  answer(machine->commands().stop(run));
  launch("/a", "a2");
  EXPECT_EQ(history("/a"), "REQUESTED RUNNING");
}

TEST_F(JobMachineTest, ATimeoutEndsTheWaitForAnAgentWithoutASecondStart) {
  for (const std::string keys :
       {"retries: 0", "retries: 1, atMostOnce: true"}) {
    SCOPED_TRACE(keys);
    stored.clear();
    fail_over();
    deploy("/a", keys + ", timeout: 10m");
    start("/a");
    report(launch("/a"), v1::TASK_UNREACHABLE);
    wait(9 * one_minute);
    fail_over();
    EXPECT_EQ(history("/a"), "RUNNING");
    wait(2 * one_minute);
    EXPECT_EQ(history("/a"), "TIMEOUT");
    EXPECT_THAT(offer(100, "a2"), IsEmpty());
  }
}

TEST_F(JobMachineTest, OnlyAJobThatMayRepeatReplacesAnUnreachableTask) {
  for (const auto& [keys, starts] :
       std::map<std::string, size_t>{{"retries: 0", 0},
                                     {"array: 1", 0},
                                     {"retries: 1", 1},
                                     {"retries: 1, atMostOnce: true", 0},
                                     {"atMostOnce: false", 1},
                                     {"preemptible: true", 1},
                                     {"gang: 1", 1},
                                     {"origin: {api: chronos}", 1},
                                     {"origin: {api: metronome}", 1}}) {
    stored.clear();
    fail_over();
    deploy("/a", keys + ", portDefinitions: []");
    fail_over();
    EXPECT_EQ(view().jobs.find("/a")->definition().at_most_once(), starts == 0)
      << keys;
    // These take only the offers for their demands.
    if (keys.starts_with("gang") || keys.starts_with("preemptible"))
      continue;
    start("/a");
    report(launch("/a"), v1::TASK_UNREACHABLE);
    wait(one_minute);
    EXPECT_EQ(offer(100, "a2").size(), starts) << keys;
  }
}

TEST_F(JobMachineTest, AJobOfAnEarlierReleaseGetsTheNewDefault) {
  deploy("/a");
  // Those releases stored the defaults of their time.
  auto& definition = stored.at("definition/a@1");
  Job old;
  ASSERT_TRUE(old.ParseFromString(definition));
  old.set_at_most_once(false);
  definition = old.SerializeAsString();
  fail_over();
  deploy("/a");
  EXPECT_EQ(view().jobs.find("/a")->record.version(), 1U);
  start("/a");
  report(launch("/a"), v1::TASK_UNREACHABLE);
  wait(one_minute);
  EXPECT_THAT(offer(100, "a2"), IsEmpty());
}

TEST_F(JobMachineTest, ARunThatWaitsForItsAgentIsOverdue) {
  deploy("/a");
  start("/a");
  auto task = launch("/a");
  report(task, v1::TASK_UNREACHABLE);
  auto health = [&] {
    return health_of(machine->parts(), *view().jobs.find("/a"));
  };
  EXPECT_STREQ(health().name(), "overdue");
  EXPECT_THAT(health().reason, HasSubstr("unreachable agent a1"));
  report(task, v1::TASK_RUNNING);
  EXPECT_STREQ(health().name(), "fine");
}

TEST_F(JobMachineTest, AnArrayRetriesOnlyItsFailedIndexes) {
  always_fails_over = true;
  deploy("/a", "array: {count: 5, parallelism: 3}");
  auto run = start("/a");
  auto first = offer();
  ASSERT_EQ(first.size(), 3U);
  finish(first[0]);
  report(first[1], v1::TASK_FAILED);
  for (const auto& task : offer())
    report(task, v1::TASK_FAILED);
  finish(first[2]);
  EXPECT_EQ(format_indexes(record(run).failed()), "1,3-4");
  retry(run);
  auto again = offer();
  EXPECT_THAT(values(again, "AGORA_JOB_INDEX"), ElementsAre("1", "3", "4"));
  for (const auto& task : again)
    finish(task);
  EXPECT_EQ(history("/a"), "SUCCEEDED");
  EXPECT_EQ(record(run).succeeded(), 5U);
}

TEST_F(JobMachineTest, ALargeArrayIsOneRecordAndTakesTurnsWithOtherJobs) {
  deploy("/big", "array: 1000000");
  deploy("/same");
  deploy("/other", "mem: 64");
  deploy("/urgent", "highPriority: true");
  EXPECT_LT(stored.at("run/" + start("/big")).size(), 200U);
  for (const auto* job : {"/same", "/other", "/urgent"})
    start(job);
  EXPECT_THAT(values(offer(1), "AGORA_JOB_ID"), ElementsAre("/urgent"));
  task_ids ids{offer(1).at(0), offer(1).at(0), offer(1).at(0)};
  EXPECT_THAT(values(ids, "AGORA_JOB_ID"),
              ::testing::UnorderedElementsAre("/big", "/same", "/other"));
}

TEST_F(JobMachineTest, ConstraintsCountTheJobsOtherTasks) {
  always_fails_over = true;
  deploy("/a", "array: 3, constraints: [[hostname, UNIQUE]]");
  start("/a");
  auto task = launch("/a");
  EXPECT_THAT(offer(), IsEmpty());
  launch("/a", "a2");
  finish(task);
  launch("/a");
}

TEST_F(JobMachineTest, ARunFollowsDeploymentsUntilItsFirstLaunch) {
  deploy("/a", "cpus: 400");
  start("/a");
  EXPECT_THAT(offer(), IsEmpty());
  EXPECT_THAT(explain("/a").agents.at(0).reasons,
              ElementsAre("cpus: needs 400, offered 100"));
  deploy("/a", "env: {V: old}, array: {count: 2, parallelism: 1}");
  finish(launch("/a"));
  deploy("/a", "env: {V: new}");
  fail_over();
  auto task = launch("/a");
  EXPECT_THAT(values({task}, "V"), ElementsAre("old"));
  finish(task);
  EXPECT_EQ(view().jobs.find("/a")->versions.size(), 1U);
}

TEST_F(JobMachineTest, ARepeatedRequestStartsNothing) {
  deploy("/a");
  auto run = start("/a", "first");
  report(launch("/a"), v1::TASK_FAILED);
  retry(run, "second");
  report(launch("/a"), v1::TASK_FAILED);
  fail_over();
  EXPECT_EQ(start("/a", "first"), run);
  EXPECT_EQ(retry(run, "second"), run);
  EXPECT_EQ(start("/a", "second"), "conflict");
  EXPECT_EQ(start("/a", "\n"), "invalid_argument");
  EXPECT_THAT(offer(), IsEmpty());
}

TEST_F(JobMachineTest, RefusalsAndDryRunsChangeNothing) {
  limits = {.jobs = 2, .active_runs = 1, .attempts = 2};
  fail_over();
  deploy("/a", "array: 5, overlap: allow");
  EXPECT_TRUE(machine->commands(true).start({"/a"}));
  start("/a");
  auto running = offer();
  EXPECT_EQ(running.size(), 2U);
  auto before = stored;
  EXPECT_FALSE(machine->commands(true).stop_all("/a"));
  EXPECT_EQ(start("/a"), "limit_reached");
  EXPECT_EQ(apply({{item("/b", "mem: 64"), item("/c", "mem: 64")}}),
            errc::limit_reached);
  EXPECT_EQ(apply({{item("/b", "schedule: R1/2020-01-01T00:00:00Z/P1D")}}),
            errc::invalid_argument);
  EXPECT_EQ(apply({.removed = {"/a"}}), errc::conflict);
  EXPECT_EQ(stored, before);
  finish(running.at(0));
  launch("/a");
}

TEST_F(JobMachineTest, RemovingAJobLeavesNothing) {
  auto before = stored;
  deploy("/a", "array: 2, schedule: '@hourly'");
  answer(machine->commands().mark_successful("/a"));
  start("/a");
  auto task = offer(1).at(0);
  EXPECT_EQ(apply({.removed = {"/a"}, .force = true}), errc::none);
  EXPECT_THAT(take_kills(), ElementsAre(task));
  report(task, v1::TASK_KILLED);
  EXPECT_THAT(offer(), IsEmpty());
  EXPECT_EQ(stored, before);
  EXPECT_FALSE(machine->next_deadline());
  EXPECT_EQ(view().runs.active_bytes() + view().runs.history_bytes()
              + view().runs.attempt_count() + view().jobs.bytes(),
            0U);
}

TEST_F(JobMachineTest, AFrequentJobDoesNotDisplaceTheHistoryOfARareOne) {
  limits.history_bytes = 5'000;
  fail_over();
  deploy("/rare", "history: 2");
  deploy("/often");
  for (int i = 0; i < 30; ++i)
    answer(machine->commands().mark_successful(i < 4 ? "/rare" : "/often"));
  EXPECT_EQ(history("/rare"), "SUCCEEDED SUCCEEDED");
  EXPECT_LE(view().runs.history_bytes(), limits.history_bytes);
}

} // namespace
} // namespace agora::jobs
