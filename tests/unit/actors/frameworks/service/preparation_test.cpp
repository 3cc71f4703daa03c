// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/frameworks/job/machine_fixture.hpp"
#include "tests/unit/actors/frameworks/service/service_fixture.hpp"

namespace agora::service {
namespace {

using testing::HasSubstr, testing::IsEmpty;

class CompanionTest : public jobs::JobMachineTest {
public:
  using JobMachineTest::apply, JobMachineTest::deploy,
    JobMachineTest::fail_over, JobMachineTest::finish, JobMachineTest::history,
    JobMachineTest::item, JobMachineTest::machine, JobMachineTest::offer,
    JobMachineTest::report, JobMachineTest::settle, JobMachineTest::take_kills,
    JobMachineTest::tasks, JobMachineTest::view;

  void TestBody() override {
    // nop
  }
};

/// Both schedulers. With a seed other than 0, each fails over at random, also
/// between a request and its answer.
class PreparationTest : public ServiceTest,
                        public testing::WithParamInterface<int> {
protected:
  void fail_over_by_chance() {
    if (GetParam() == 0 || random() % 3 != 0)
      return;
    if (random() % 2 == 0)
      return companion.fail_over();
    fail_over();
    calls.clear();
    for (const auto& entry : std::map{tasks})
      update(entry.first, v1::TASK_RUNNING);
  }

  void exchange() {
    for (int answers = 0; answers < 6;
         answers += static_cast<int>(calls.size())) {
      machine->companion_changed();
      pass(0);
      calls = machine->take_companion_calls();
      LinkRequest asked;
      ASSERT_TRUE(asked.ParseFromString(calls.at(0).request.body));
      auto told = companion.machine->commands().link(asked);
      companion.settle();
      fail_over_by_chance();
      for (const auto& call : calls)
        call.done({200, {}, told.SerializeAsString()});
      pass(0);
      converge();
    }
  }

  /// The commands that the job scheduler starts next.
  std::string started() {
    exchange();
    std::string commands;
    // A new job scheduler has yet to hear of the apps.
    for (int round = 0; round < 4; ++round, exchange())
      for (const auto& id : companion.offer()) {
        companion.report(task = id, v1::TASK_RUNNING);
        commands += command_of(companion.tasks.at(id));
      }
    return commands;
  }

  void run(const std::string& command, v1::TaskState end = v1::TASK_FINISHED) {
    ASSERT_EQ(started(), command);
    companion.report(task, end, {}, "exit 3");
    exchange();
  }

  std::string release(const std::string& name, const std::string& more = "") {
    return put("/web", "'cmd':'" + name + "','before':[{'cmd':'to " + name
                         + "'}]" + more);
  }

  void install() {
    release("v1");
    run("to v1");
  }

  std::string deploy_all(const std::string& apps) {
    return (*parse_json(
      request("PUT", "/v2/apps", apps).raw.body))["deploymentId"]
      .text();
  }

  /// As in "v1 v1 v2".
  std::string running() {
    converge();
    std::string text;
    for (const auto& [command, count] : count_by(command_of))
      for (int i = 0; i < count; ++i)
        text += (text.empty() ? "" : " ") + command;
    return text;
  }

  CompanionTest companion;
  std::mt19937 random{static_cast<uint32_t>(GetParam())};
  std::vector<kit::companion_call> calls;
  std::string task;
};

INSTANTIATE_TEST_SUITE_P(Seeds, PreparationTest, testing::Range(0, 4));

TEST_P(PreparationTest, StepsRunInOrderBeforeAnyInstanceIsTouched) {
  install();
  auto old = tasks.begin()->first;
  auto id = put(
    "/web",
    "'cmd':'v2','before':[{'cmd':'a'},{'args':['b']}],'env':{'A':'2'},"
    "'upgradeStrategy':{'minimumHealthCapacity':0,'maximumOverCapacity':0}");
  run("a");
  EXPECT_EQ(started(), "b");
  EXPECT_EQ(environment_of(companion.tasks.at(task)).at("A"), "2");
  EXPECT_THAT(explanation_of("/web"), HasSubstr("job /web/_before is running"));
  EXPECT_EQ(companion.apply({{}, {"/web/_before"}, true}), errc::conflict);
  EXPECT_TRUE(tasks.contains(old));
  companion.finish(task);
  EXPECT_EQ(started(), "");
  EXPECT_EQ(running(), "v2");
  EXPECT_EQ(outcome_of(id), "SUCCEEDED");
  EXPECT_TRUE(companion.view().jobs.all().empty());
}

TEST_P(PreparationTest, AScaleARestartAndARollbackRunNothing) {
  release("v1");
  auto first = get("/v2/apps/web")["app"]["version"].text();
  EXPECT_EQ(started(), "to v1");
  put("/web", "'instances':2");
  EXPECT_EQ(started() + running(), "");
  companion.finish(task);
  exchange();
  put("/web", "'instances':3");
  EXPECT_EQ(running(), "v1 v1 v1");
  EXPECT_EQ(request("POST", "/v2/apps/web/restart").status, 200);
  EXPECT_EQ(started(), "");
  release("v2");
  run("to v2");
  put("/web", "'version':'" + first + "'");
  EXPECT_EQ(running(), "v1");
  EXPECT_EQ(started(), "");
}

TEST_P(PreparationTest, AFailureKeepsTheOldVersionAndCanBeTriedAgain) {
  install();
  auto old = tasks.begin()->first;
  for (const auto* more : {"", ",'canary':{'steps':[{'percent':50}]}"}) {
    auto id = release("v2", more);
    run("to v2", v1::TASK_FAILED);
    EXPECT_EQ(get("/agora/deployments/" + id)["failedJob"]["task"].text(),
              task);
    EXPECT_THAT(explanation_of("/web"), HasSubstr("_before failed: exit 3"));
    put("/web", "'instances':2");
    EXPECT_EQ(running(), "v1 v1");
    EXPECT_TRUE(tasks.contains(old));
  }
  release("v2");
  run("to v2");
  EXPECT_EQ(running(), "v2 v2");
}

TEST_P(PreparationTest, AWithdrawnReleaseIsExplainedNextToItsOutput) {
  install();
  release("v2");
  run("to v2", v1::TASK_FAILED);
  update(std::string{tasks.begin()->first}, v1::TASK_FAILED);
  pass(10'000);
  EXPECT_EQ(running(), "v1");
  auto why = get("/agora/explain/web");
  EXPECT_THAT(to_json(why), HasSubstr("Last failure"));
  EXPECT_EQ(why["suspectTask"].text(), task);
  EXPECT_THAT(why["reasons"].items().back().text(), HasSubstr("withdrawn"));
}

TEST_P(PreparationTest, ACanaryThatAwaitsItsMigrationIsNotRecordedAsHalted) {
  install();
  release("v2", ",'canary':{'steps':[{'percent':50}]}");
  EXPECT_EQ(started(), "to v2");
  EXPECT_THAT(recorded, testing::Contains(HasSubstr("it waits for")));
  EXPECT_THAT(recorded,
              testing::Not(testing::Contains(HasSubstr("is halted"))));
}

TEST_P(PreparationTest, AfterACancellationOnlyTheOldVersionHeals) {
  install();
  request("DELETE", "/v2/deployments/" + release("v2") + "?force=true");
  request("DELETE", "/v2/apps/web/tasks");
  EXPECT_EQ(started(), "");
  EXPECT_EQ(running(), "v1");
  release("v3");
  run("to v3", v1::TASK_FAILED);
  EXPECT_EQ(running(), "v1");
}

TEST_P(PreparationTest, AStoppedAppIsPreparedWhenItIsStarted) {
  release("v1", ",'instances':0");
  for (auto end : {v1::TASK_FAILED, v1::TASK_FINISHED}) {
    EXPECT_EQ(started(), "");
    EXPECT_EQ(running(), "");
    put("/web", "'instances':1");
    run("to v1", end);
  }
  EXPECT_EQ(running(), "v1");
}

TEST_P(PreparationTest, ANewerReleaseWaitsForAnUnreachableCommand) {
  release("v1");
  EXPECT_EQ(started(), "to v1");
  companion.report(task, v1::TASK_UNREACHABLE);
  EXPECT_EQ(started(), "");
  release("v2");
  EXPECT_EQ(started(), "");
  EXPECT_TRUE(companion.take_kills().contains(task));
  EXPECT_THAT(explanation_of("/web"), HasSubstr("unreachable agent"));
  companion.finish(task);
  run("to v2", v1::TASK_FAILED);
  EXPECT_EQ(started(), "");
  EXPECT_EQ(running(), "");
  EXPECT_EQ(request("GET", "/v2/apps/web").status, 404);
}

TEST_P(PreparationTest, TheJobGoesWithItsApp) {
  release("v1");
  EXPECT_EQ(started(), "to v1");
  request("DELETE", "/v2/apps/web?force=true");
  exchange();
  EXPECT_TRUE(companion.take_kills().contains(task));
  companion.report(task, v1::TASK_KILLED);
  EXPECT_TRUE(companion.view().jobs.all().empty());
}

TEST_P(PreparationTest, AFailureTakesBackOnlyWhatHasNotBegun) {
  companion.deploy("/m", "cmd: m, once: true");
  EXPECT_EQ(started(), "m");
  auto slow = task;
  deploy_all(
    "[{'id':'/db','cmd':'db'},"
    "{'id':'/web','cmd':'web','dependencies':['/db'],'before':[{'cmd':'a'}]},"
    "{'id':'/peer','cmd':'peer','dependencies':['/db'],'afterJobs':['m']},"
    "{'id':'/edge','cmd':'edge','dependencies':['/web']}]");
  run("a", v1::TASK_FAILED);
  companion.finish(slow);
  exchange();
  EXPECT_EQ(running(), "db peer");
}

TEST_P(PreparationTest, JobsMayWaitForAnAppOfALaterStep) {
  companion.deploy("/m", "cmd: m, once: true, afterApps: [api]");
  companion.deploy("/s", "cmd: s, once: true, afterJobs: [m]");
  EXPECT_EQ(started(), "");
  auto id = deploy_all(
    "[{'id':'/db','cmd':'db'},{'id':'/api','cmd':'api','dependencies':['/db']},"
    "{'id':'/web','cmd':'web','afterJobs':['s']}]");
  run("m");
  EXPECT_EQ(running(), "api db");
  run("s");
  EXPECT_EQ(outcome_of(id), "SUCCEEDED");
}

TEST_P(PreparationTest, CyclesFail) {
  companion.deploy("/m", "once: true, afterApps: [web]");
  companion.deploy("/a", "once: true, afterJobs: [b]");
  companion.deploy("/b", "once: true, afterJobs: [a]");
  for (const std::string job : {"m", "a", "b"}) {
    auto id = put("/web", "'cmd':'v1','afterJobs':['" + job + "']");
    EXPECT_EQ(started(), "");
    EXPECT_THAT(get("/agora/deployments/" + id)["failedJob"]["message"].text(),
                HasSubstr("form a cycle"));
  }
}

TEST_P(PreparationTest, OnlyThePresentDefinitionOfAJobCounts) {
  companion.deploy("/m", "cmd: old, once: true");
  EXPECT_EQ(started(), "old");
  companion.apply(
    {.deployed = {CompanionTest::item("/m", "cmd: new, once: true")},
     .holds = true});
  put("/web", "'cmd':'v1','afterJobs':['m']");
  companion.finish(task);
  EXPECT_EQ(started(), "");
  EXPECT_EQ(running(), "");
  companion.apply({.repeated = {"/m"}});
  run("new");
  EXPECT_EQ(running(), "v1");
  for (const std::string more : {"", ", suspended: true", ""})
    companion.deploy("/m", "cmd: new, once: true" + more);
  EXPECT_EQ(companion.history("/m"), "SUCCEEDED SUCCEEDED");
}

TEST_P(PreparationTest, BadKeysAreRefused) {
  for (const std::string keys :
       {"'before':[{}]", "'before':[{'cmd':'a','args':['b']}]",
        "'afterJobs':['']", "'afterJobs':['a b']"})
    EXPECT_EQ(request("PUT", "/v2/apps/web", "{'cmd':'a'," + keys + "}").status,
              422)
      << keys;
  EXPECT_THAT(tasks, IsEmpty());
}

} // namespace
} // namespace agora::service
