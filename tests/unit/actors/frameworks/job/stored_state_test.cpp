// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/contract/release.hpp"
#include "tests/unit/actors/frameworks/job/machine_fixture.hpp"

#include <fstream>

namespace agora::jobs {
namespace {

class JobStateTest : public JobMachineTest {
protected:
  void restore(std::map<std::string, std::string> backup) {
    stored = std::move(backup);
    ++generation;
    fail_over();
  }

  void list_orphans(const task_ids& running) {
    EXPECT_EQ(take(Call::LIST_ORPHANS).size(), 1U);
    Event event;
    auto& page = *event.mutable_orphans();
    for (const auto& task : running) {
      auto& orphan = *page.add_orphans();
      *orphan.mutable_status()
        = update_of(task, v1::TASK_RUNNING).update().status();
      orphan.set_recovery_data(tasks.at(task).recovery_data());
    }
    handle(event);
  }

  /// Each record is "KEY SIZE\n" and its value.
  void read_fixture(const std::string& name) {
    std::ifstream file{AGORA_JOB_FIXTURES "/" + name, std::ios::binary};
    std::string key;
    for (std::streamsize size = 0; file >> key >> size;) {
      stored[key].resize(size);
      file.ignore().read(stored[key].data(), size);
    }
  }
};

TEST_F(JobStateTest, ARestoreAdoptsWhatRunsAndRepeatsNothing) {
  deploy("/a", "schedule: {cron: '* * * * *', catchUp: all}");
  deploy("/b", "after: a");
  wait(one_minute);
  auto first = launch("/a");
  auto backup = stored;
  finish(first);
  finish(launch("/b"));
  wait(one_minute);
  auto second = launch("/a");
  wait(one_minute);
  restore(backup);
  report(first, v1::TASK_DROPPED, TaskStatus::REASON_RECONCILIATION);
  list_orphans({second});
  EXPECT_EQ(take(Call::ADOPT).size(), 1U);
  EXPECT_THAT(offer(), IsEmpty());
  EXPECT_EQ(history("/a"), "RESTORED RESTORED RUNNING");
  finish(second);
  launch("/b");
  EXPECT_THAT(take_kills(), IsEmpty());
}

TEST_F(JobStateTest, ARestoreRetriesNoPartOfAGang) {
  deploy("/a", "gang: 2, retries: 3");
  start("/a");
  auto backup = stored;
  auto task = grant("/a", {2}).at(1);
  restore(backup);
  list_orphans({task});
  report(task, v1::TASK_FAILED);
  EXPECT_EQ(history("/a"), "RESTORED");
}

TEST_F(JobStateTest, ResumesAStoredGangOfWhichOneRankHasFailed) {
  read_fixture("state-2.records");
  fail_over();
  const auto& run = view().runs.active_at(1);
  report(std::string{run.attempts.at(1).task_id()}, v1::TASK_KILLED,
         TaskStatus::REASON_GANG_BROKEN);
  EXPECT_EQ(run.attempts.at(1).failures(), 1U);
  wait(1'000);
  EXPECT_EQ(demand("/g").priority(), -3);
  EXPECT_THAT(values(grant("/g", {2}), "AGORA_JOB_ATTEMPT"),
              ElementsAre("2", "2"));
}

TEST_F(JobStateTest, TheOrphanOfALateAgentReopensItsArray) {
  deploy("/a", "array: 3");
  auto run = start("/a");
  auto backup = stored;
  auto task = offer().at(1);
  restore(backup);
  list_orphans({});
  EXPECT_EQ(history("/a"), "RESTORED");
  finish(task);
  list_orphans({task});
  EXPECT_EQ(history("/a"), "RESTORED");
  retry(run);
  EXPECT_THAT(values(offer(), "AGORA_JOB_INDEX"), ElementsAre("0", "2"));
}

TEST_F(JobStateTest, SparesAnOrphanUntilItsJobIsDeployedAgain) {
  auto backup = stored;
  deploy("/a");
  start("/a");
  auto task = launch("/a");
  restore(backup);
  list_orphans({task});
  report(task, v1::TASK_RUNNING);
  list_orphans({task});
  EXPECT_THAT(take_kills(), IsEmpty());
  deploy("/a");
  list_orphans({task});
  EXPECT_EQ(history("/a"), "RUNNING");
}

TEST_F(JobStateTest, RemovesATemporaryJobOnceItIsUnused) {
  deploy("/a", "removeAfter: 10m");
  wait(9 * one_minute);
  deploy("/a", "removeAfter: 10m");
  wait(9 * one_minute);
  start("/a");
  auto task = launch("/a");
  wait(60 * one_minute);
  finish(task);
  wait(9 * one_minute);
  fail_over(60 * one_minute);
  wait(9 * one_minute);
  EXPECT_EQ(history("/a"), "SUCCEEDED");
  wait(one_minute);
  EXPECT_THAT(stored, ElementsAre(::testing::Key("scheduler")));
}

TEST_F(JobStateTest, RefusesDamagedAndNewerRecords) {
  for (const auto* key : {"definition/a@1", "job/a", "run/a", "task/a/0",
                          "request/1", "scheduler", "other"})
    EXPECT_EQ(code_of(job_machine{1}.load(key, "\xff")), errc::store_corrupt);
  EXPECT_EQ(code_of(job_machine{1}.load("scheduler", "\x08\x02")),
            errc::version_mismatch);
}

TEST_F(JobStateTest, StopsOnlyAtTheRequirementOfALaterRelease) {
  auto load = [](const std::string& name) {
    return job_machine{1}.load("requires/" + name, "1");
  };
  EXPECT_FALSE(load("pipelines"));
  EXPECT_FALSE(load(std::to_string(this_release)));
  EXPECT_EQ(code_of(load(std::to_string(this_release + 1))),
            errc::version_mismatch);
}

// It has /a each minute, the array /b after it, and /c after /b and /other. Of
// /b, which was redefined midway, index 1 awaits a retry, 2 runs and 3 waits.
TEST_F(JobStateTest, ResumesTheFirstStoredFormat) {
  read_fixture("state-1.records");
  seed = 100;
  fail_over(3 * one_minute + 1'000);
  ASSERT_EQ(history("/a"), "MISSED MISSED SUCCEEDED");
  EXPECT_EQ(record(start("/other", "key")).state(), jobs::Run::SUCCEEDED);
  auto run = list_runs(view(), {"/b"})->runs.at(0);
  finish(run.attempts().rbegin()->task_id());
  auto ids = offer();
  EXPECT_THAT(values(ids, "AGORA_JOB_INDEX"), ElementsAre("1", "3"));
  EXPECT_THAT(values(ids, "V"), ElementsAre("old", "old"));
  for (const auto& task : ids)
    finish(task);
  finish(launch("/c"));
  EXPECT_EQ(view().workflows.find(run.workflow())->state(),
            jobs::Run::SUCCEEDED);
  wait(one_minute);
  launch("/a");
}

// /fast and /slow tick each minute, and /join follows both. In the first
// workflow /fast has failed. In the second /slow still runs, and /gone, which
// followed /join, was removed.
TEST_F(JobStateTest, ResumesStoredWorkflows) {
  read_fixture("state-3.records");
  seed = 100;
  fail_over(2 * one_minute + 1'000);
  auto reason_at = [&](timestamp minutes) {
    return describe_workflow(
             view(), make_run_id("/fast", new_year + minutes * one_minute))
      .value()
      .reason();
  };
  EXPECT_EQ(reason_at(1), "/fast failed: broken");
  EXPECT_THAT(offer(), IsEmpty());
  finish(list_runs(view(), {"/slow"})->runs.at(0).attempts(0).task_id());
  auto task = launch("/join");
  EXPECT_THAT(values({task}, "SOURCE"), ElementsAre("orders"));
  finish(task);
  EXPECT_EQ(reason_at(2), "/gone did not finish: the job was removed");
}

// A backfill of /a has succeeded for December 11, and waits with the 13th. On
// the 12th, the first item of /b has failed, and /tidy has yet to launch.
TEST_F(JobStateTest, ResumesAStoredBackfill) {
  read_fixture("state-4.records");
  seed = 100;
  fail_over();
  auto task = launch("/tidy");
  EXPECT_THAT(values({task}, "FILES"), ElementsAre("[7]"));
  EXPECT_THAT(values({task}, "AGORA_JOB_FAILED_STEP"), ElementsAre("/b"));
  finish(task);
  finish(launch("/a"), "FILES=[]");
  finish(launch("/tidy"));
  EXPECT_EQ(progress(view().backfills.all().at(1).id()), "FAILED 2 1 0");
  EXPECT_EQ(progress(backfill({"/a", "2026-12-11", "2026-12-11"})),
            "SUCCEEDED 0 0 1");
}

// It wrote the fixture of the next test.
TEST_F(JobStateTest, DISABLED_WritesRoundsAndMissingInputs) {
  deploy("/a", "schedule: '10 * * * *'");
  deploy("/b", "schedule: '50 * * * *', outputs: [B]");
  deploy("/join", "after: [a, b]");
  deploy("/work", "outputs: [DIR]");
  deploy("/alert", "after: work, trigger: failure");
  deploy("/tidy", "after: alert, env: {SCRIPT: 'rm -r $DIR'}");
  wait(10 * one_minute);
  report(launch("/a"), v1::TASK_FAILED);
  wait(40 * one_minute);
  finish(launch("/b"), "B=old");
  wait(20 * one_minute);
  finish(launch("/a"));
  start("/work");
  report(launch("/work"), v1::TASK_FAILED);
  launch("/alert");
  std::ofstream file{"state-5.records", std::ios::binary};
  for (const auto& [key, value] : stored)
    file << key << ' ' << value.size() << '\n' << value;
}

TEST_F(JobStateTest, ResumesStoredRoundsAndMissingInputs) {
  read_fixture("state-5.records");
  seed = 100;
  now += 70 * one_minute;
  fail_over();
  finish(list_runs(view(), {"/alert"})->runs.at(0).attempts(0).task_id());
  EXPECT_EQ(history("/tidy"), "INPUT");
  wait(40 * one_minute);
  finish(launch("/b"), "B=new");
  EXPECT_THAT(values({launch("/join")}, "B"), ElementsAre("new"));
}

TEST_F(JobStateTest, ABackfillFindsTheSuccessesOfAnEarlierRelease) {
  deploy("/a", "schedule: '* * * * *'");
  wait(one_minute);
  finish(launch("/a"));
  auto old = view().jobs.find("/a")->record;
  old.clear_succeeded_times();
  stored["job/a"] = old.SerializeAsString();
  fail_over();
  EXPECT_EQ(progress(backfill({"/a", "2027-01-01T00:01", "2027-01-01"})),
            "SUCCEEDED 0 0 1");
}

TEST_F(JobStateTest, ARestoreEndsABackfillAndAdoptsItsArray) {
  deploy("/a", "schedule: '@daily', outputs: [SIZE]");
  deploy("/b", "after: a, array: {countFrom: SIZE}");
  auto id = backfill({"/a", "2026-12-11", "2026-12-13"});
  auto backup = stored;
  finish(launch("/a"), "SIZE=2");
  auto ids = offer();
  restore(backup);
  list_orphans(ids);
  for (const auto& task : ids)
    finish(task);
  EXPECT_EQ(history("/b"), "SUCCEEDED");
  EXPECT_EQ(progress(id), "FAILED 0 1 0");
}

TEST_F(JobStateTest, AWorkflowThatTheBackupLacksDoesNotSucceedInPart) {
  deploy("/a");
  deploy("/b", "after: a");
  deploy("/c", "after: a");
  auto backup = stored;
  auto run = start("/a");
  finish(launch("/a"));
  auto task = offer(1).at(0);
  restore(backup);
  list_orphans({task});
  finish(task);
  EXPECT_THAT(describe_workflow(view(), run).value().reason(),
              HasSubstr("restored from a backup"));
}

} // namespace
} // namespace agora::jobs
