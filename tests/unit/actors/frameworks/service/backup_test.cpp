// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/codec/backup_key.hpp"
#include "tests/unit/actors/frameworks/job/machine_fixture.hpp"
#include "tests/unit/actors/frameworks/service/service_fixture.hpp"

namespace agora::service {
namespace {

using testing::HasSubstr, testing::IsEmpty, v1::VolumeWork;

class BackupCompanionTest : public jobs::JobMachineTest {
public:
  using JobMachineTest::apply, JobMachineTest::deploy,
    JobMachineTest::fail_over, JobMachineTest::history,
    JobMachineTest::launches_on, JobMachineTest::machine,
    JobMachineTest::report, JobMachineTest::settle, JobMachineTest::start,
    JobMachineTest::stored, JobMachineTest::tasks, JobMachineTest::view,
    JobMachineTest::wait;

  void TestBody() override {
    // nop
  }
};

/// Both schedulers, and an app /db with a dump. The test plays the master.
class BackupJobsTest : public ServiceTest {
protected:
  void install(const std::string& more = "") {
    put("/db", "'cmd':'x','backup':{'to':'r','schedule':'* * * * "
               "*','command':'pg_dumpall'"
                 + more + "}");
    converge();
    exchange();
  }

  /// Delivers only what the service scheduler sends by itself.
  void exchange() {
    pass(0);
    for (auto asks = machine->take_companion_calls(); !asks.empty();
         asks = machine->take_companion_calls()) {
      LinkRequest asked;
      ASSERT_TRUE(asked.ParseFromString(asks[0].request.body));
      auto told = companion.machine->commands().link(asked);
      companion.settle();
      asks[0].done({200, {}, told.SerializeAsString()});
      pass(0);
    }
  }

  void fail_both_over() {
    companion.fail_over();
    EXPECT_THAT(launch(), IsEmpty()) << "before it knows where the data is";
    fail_over();
    for (const auto& entry : std::map{tasks})
      update(entry.first, v1::TASK_RUNNING);
    machine->companion_changed();
    exchange();
  }

  std::vector<std::string> launch() {
    v1::scheduler::Event event;
    for (const auto* host : {"a", "b", "c"}) {
      auto& one = *event.mutable_offers()->add_offers();
      one.mutable_agent_id()->set_value(host);
      one.mutable_allocation_info()->set_role("*");
      one.mutable_features()->set_backups(true);
      *one.add_resources() = calls::scalar("cpus", 8);
      *one.add_resources() = calls::scalar("mem", 8192);
    }
    return companion.launches_on(event);
  }

  void move_app(const std::string& host) {
    agents = {{host}};
    update(std::string{tasks.begin()->first}, v1::TASK_GONE);
    pass(300'000);
    converge();
    exchange();
  }

  /// Plays the next task, and checks where and when it runs.
  void play_task(bool succeeds) {
    for (const auto& id : launch()) {
      const auto& task = companion.tasks.at(id);
      auto type = task.volume_work().type();
      EXPECT_EQ(host_of(task), host_of(tasks.begin()->second));
      if (type != VolumeWork::RESTORE)
        EXPECT_EQ(task.volume_work().task_id().value(), tasks.begin()->first);
      if (type == VolumeWork::BACKUP)
        EXPECT_TRUE(is_whole) << "a backup of half a database";
      else if (succeeds)
        is_whole = type == VolumeWork::FEED;
      ++played[type];
      companion.report(id, succeeds ? v1::TASK_FINISHED : v1::TASK_FAILED);
    }
  }

  BackupCompanionTest companion;
  bool is_whole = true;
  std::map<VolumeWork::Type, int> played;
};

class SeededBackupTest : public BackupJobsTest,
                         public testing::WithParamInterface<uint32_t> {};

INSTANTIATE_TEST_SUITE_P(Seeds, SeededBackupTest, testing::Range(0U, 8U));

TEST_P(SeededBackupTest, FollowsTheAppAndNeverSavesHalfARestore) {
  std::mt19937 random{GetParam()};
  install();
  for (int step = 0; step < 200; ++step) {
    auto choice = random() % 12;
    if (choice == 0)
      fail_both_over();
    else if (choice == 1)
      move_app(random() % 2 == 0 ? "b" : "c");
    else if (choice == 2
             && companion.view().runs.of_job("/db/_load").active.empty())
      companion.start("/db/_restore");
    else if (choice < 7)
      companion.wait(20'000);
    else
      play_task(random() % 4 != 0);
  }
  EXPECT_GT(played[VolumeWork::BACKUP], 0);
  EXPECT_GT(played[VolumeWork::FEED], 0);
}

TEST_F(BackupJobsTest, ARequestAcceptsTheDataOfAFailedLoad) {
  install();
  companion.start("/db/_restore");
  play_task(true);
  play_task(false);
  companion.wait(60'000);
  EXPECT_THAT(launch(), IsEmpty());
  companion.start("/db/_backup");
  is_whole = true;
  play_task(true);
  play_task(true);
  EXPECT_EQ(companion.history("/db/_backup"), "SUCCEEDED SUCCEEDED");
}

TEST_F(BackupJobsTest, WaitsUntilAFailedLoadHasReturnedToItsOldAgent) {
  install();
  move_app("b");
  jobs::run_request restore{"/db/_restore"};
  restore.parameters["RETURNS"] = "c";
  ASSERT_TRUE(companion.machine->commands().start(restore));
  companion.settle();
  play_task(true);
  play_task(false);
  companion.wait(60'000);
  EXPECT_THAT(launch(), IsEmpty());
  move_app("c");
  is_whole = true;
  play_task(true);
  EXPECT_EQ(played[VolumeWork::BACKUP], 1);
}

TEST_F(BackupJobsTest, ARequestedBackupFailsAtOnce) {
  install();
  companion.start("/db/_backup");
  play_task(false);
  EXPECT_EQ(companion.view().runs.of_job("/db/_backup").ended.size(), 1U);
}

TEST_F(BackupJobsTest, ChangingTheKeyRestartsNothing) {
  install();
  auto task = tasks.begin()->first;
  install(",'keep':2");
  companion.wait(60'000);
  EXPECT_EQ(companion.tasks.at(launch().at(0)).volume_work().keep(), 2U);
  put("/db", "'backup':{}");
  converge();
  exchange();
  EXPECT_EQ(tasks.begin()->first, task);
  EXPECT_TRUE(companion.view().jobs.all().empty());
}

TEST_F(BackupJobsTest, UsersAndAppsKeepTheirOwnJobs) {
  companion.deploy("/db/_backup");
  install();
  EXPECT_THAT(explanation_of("/db"), HasSubstr("another job has the id"));
  EXPECT_EQ(companion.apply({.removed = {"/db/_list"}}), errc::conflict);
  EXPECT_EQ(companion.apply({.removed = {"/db/_backup"}}), errc::none);
  pass(60'000);
  exchange();
  EXPECT_NE(companion.view().jobs.find("/db/_backup"), nullptr);
}

TEST_F(BackupJobsTest, WithoutKeepAYearOfHourlyBackupsStays) {
  install();
  EXPECT_GE(companion.view().jobs.find("/db/_backup")->backup->work().keep(),
            365U * 24);
}

TEST_F(BackupJobsTest, RefusesBadKeys) {
  for (const std::string keys :
       {"'to':'a/b'", "'keep':0", "'files':'live'", "'schedule':'often'",
        "'schedule':'0 0 30 2 *'", "'shedule':'@daily'", "'timezone':'Mars'",
        "'command':' '", "'command':null", "'mem':1"})
    EXPECT_EQ(
      request("PUT", "/v2/apps/db",
              "{'cmd':'x','backup':{'to':'r','command':'x'," + keys + "}}")
        .status,
      422)
      << keys;
}

TEST(BackupKeyTest, GuessesOnlyHowToLoadAPlainPostgresDump) {
  Backup rule;
  rule.set_command("/opt/pg_dumpall -U \"$USER\" --port=1");
  EXPECT_THAT(restore_command_of(rule),
              HasSubstr("/opt/psql -U \"$USER\" --port=1"));
  for (const auto* other :
       {"pg_dumpall | gzip", "pg_dumpall -c", "mysqldump"}) {
    rule.set_command(other);
    EXPECT_EQ(restore_command_of(rule), "");
  }
}

} // namespace
} // namespace agora::service
