// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/frameworks/job/machine_fixture.hpp"

namespace agora::jobs {
namespace {

class JobGangTest : public JobMachineTest {
protected:
  void begin(const std::string& keys) {
    always_fails_over = true;
    deploy("/g", "gang: 3, backoffSeconds: 0, " + keys);
    run = start("/g");
    relaunch();
  }

  void relaunch() {
    ranks = grant("/g", {2, 1});
    EXPECT_THAT(values(ranks, "AGORA_JOB_INDEX"), ElementsAre("0", "1", "2"));
  }

  /// Rank 0 finishes, 1 fails, and 2 ends as given.
  void crash(v1::TaskState state = v1::TASK_KILLED,
             TaskStatus::Reason reason = TaskStatus::REASON_GANG_BROKEN) {
    finish(ranks.at(0));
    report(ranks.at(1), v1::TASK_FAILED, {}, "exited with status 3");
    EXPECT_THAT(stated_demands(sent), IsEmpty());
    report(ranks.at(2), state, reason);
  }

  std::string run;
  task_ids ranks;
};

TEST_F(JobGangTest, StartsWholeOrNotAtAll) {
  deploy("/g", "gang: 3");
  start("/g");
  EXPECT_TRUE(demand("/g").all_or_none());
  EXPECT_EQ(demand("/g").any_ports(), 1U);
  auto before = stored;
  EXPECT_THAT(grant("/g", {1, 1}), IsEmpty());
  EXPECT_EQ(stored, before);
  take(Call::DECLINE);
  handle(room_for(demand("/g"), {1, 2}));
  auto accepts = take(Call::ACCEPT);
  ASSERT_EQ(accepts.size(), 1U);
  EXPECT_TRUE(accepts[0].accept().gang());
  EXPECT_EQ(accepts[0].accept().offer_ids_size(), 2);
  EXPECT_THAT(take(Call::DECLINE), IsEmpty());
}

TEST_F(JobGangTest, AFailureRepeatsAllRanksAndUsesOneRetry) {
  begin("retries: 1");
  crash(v1::TASK_KILLED, TaskStatus::REASON_TASK_KILLED_DURING_LAUNCH);
  relaunch();
  crash();
  EXPECT_EQ(history("/g"), "TASK_FAILED");
  EXPECT_EQ(record(run).reason(), "rank 1: exited with status 3");
  EXPECT_EQ(record(run).exit_code(), 3);
  retry(run);
  relaunch();
  for (const auto& task : ranks)
    finish(task);
  EXPECT_EQ(history("/g"), "SUCCEEDED");
  EXPECT_EQ(record(run).succeeded(), 3U);
}

TEST_F(JobGangTest, ARankThatFailsOverAVanishedPeerUsesNoRetry) {
  begin("preemptible: true");
  crash(v1::TASK_KILLED, TaskStatus::REASON_CONTAINER_PREEMPTED);
  relaunch();
  crash(v1::TASK_UNREACHABLE);
  report(ranks.at(2), v1::TASK_RUNNING);
  EXPECT_TRUE(take_kills().contains(ranks.at(2)));
  report(ranks.at(2), v1::TASK_KILLED);
  relaunch();
}

TEST_F(JobGangTest, ALaunchThatNeverReachedTheLogIsRepeatedAtOnce) {
  begin("atMostOnce: true");
  always_fails_over = false;
  for (int i = 0; i < 3; ++i) {
    for (const auto& task : ranks)
      report(task, v1::TASK_GONE, TaskStatus::REASON_TASK_UNKNOWN);
    relaunch();
  }
}

TEST_F(JobGangTest, AKilledGangIsNotRetried) {
  begin("retries: 5");
  answer(machine->commands().stop(run));
  EXPECT_EQ(take_kills().size(), 3U);
  crash();
  EXPECT_EQ(history("/g"), "REQUESTED");
}

} // namespace
} // namespace agora::jobs
