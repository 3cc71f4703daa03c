// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// What balancers are told through bad versions and partitions.
#include "tests/unit/actors/frameworks/service/service_fixture.hpp"

#include <gmock/gmock.h>

namespace agora::service {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

class ServingTest : public ServiceTest {
protected:
  catalog::Service listed() const {
    const auto& table = machine->view().context.table;
    return *catalog_entry(table, *table.find("/web"));
  }

  /// By task, the first port of each instance that gets requests.
  std::map<std::string, std::string> routed() const {
    std::map<std::string, std::string> ports;
    auto entry = listed();
    for (const auto& one : entry.instances())
      if (one.state() == catalog::Instance::READY || one.was_ready())
        ports[one.id() + "._app.1"] = std::to_string(one.ports(0));
    return ports;
  }

  std::string start(const std::string& fields = "'instances':1") {
    put("/web", "'cmd':'v1'," + fields);
    converge();
    pass(60'000);
    return tasks.begin()->first;
  }

  std::string run_next() {
    auto task = offer().at(0);
    update(task, v1::TASK_RUNNING);
    return task;
  }
};

TEST_F(ServingTest, OnlyAnUpgradeWaitsForMinReadySeconds) {
  auto first = put("/web", "'cmd':'v1'");
  run_next();
  EXPECT_EQ(outcome_of(first), "SUCCEEDED");
  put("/web", "'cmd':'v2'");
  auto next = run_next();
  pass(2'999);
  EXPECT_THAT(killed, IsEmpty());
  EXPECT_FALSE(routed().contains(next));
  EXPECT_THAT(explanation_of("/web"), HasSubstr("3 s (minReadySeconds)"));
  pass(1);
  EXPECT_THAT(killed, SizeIs(1));
  EXPECT_TRUE(routed().contains(next));
}

TEST_F(ServingTest, ASilentAgentDoesNotEndATrial) {
  start();
  put("/web", "'cmd':'v2'");
  run_next();
  agents_answer = false;
  pass(30'000);
  EXPECT_THAT(killed, IsEmpty());
  agents_answer = true;
  pass(1'000);
  EXPECT_THAT(killed, SizeIs(1));
}

TEST_F(ServingTest, AStuckUpgradeKeepsTheOldLabelsPortsAndClaim) {
  start("'labels':{'HAPROXY_0_VHOST':'old'},'ports':[10001,10002]");
  auto before = listed().definition().DebugString();
  auto ports = routed();
  auto stuck = put("/web", "'labels':{'HAPROXY_0_VHOST':'new'},'ports':[10002,"
                           "10001],'healthChecks':[{}]");
  run_next();
  fail_over();
  auto during = listed().definition();
  EXPECT_EQ(during.next().labels(0).value(), "new");
  during.clear_next();
  // The new version has a health check, so no page is asked for meanwhile.
  during.mutable_ports(0)->set_page_host("old");
  EXPECT_EQ(during.DebugString(), before);
  EXPECT_EQ(routed(), ports);
  request("DELETE", "/v2/deployments/" + stuck);
  EXPECT_EQ(listed().definition().DebugString(), before);
}

TEST_F(ServingTest, ANewInstanceServesOldRoutesOnTheMatchingPort) {
  start("'instances':2,'ports':[10001,10002]");
  put("/web", "'ports':[10002,10001]");
  auto next = run_next();
  pass(3'000);
  EXPECT_EQ(routed().at(next), environment_of(tasks[next])["PORT1"]);
}

TEST_F(ServingTest, TheOldVersionGetsFreedResourcesBeforeAFailingOne) {
  agents = {{"a", 3}};
  auto old = start("'instances':2");
  put("/web", "'cmd':'v2','healthChecks':[{}]");
  run_next();
  update(old, v1::TASK_FAILED);
  EXPECT_THAT(explanation_of("/web"), HasSubstr("waits to launch 1 instance"));
  EXPECT_EQ(command_of(tasks[run_next()]), "v1");
}

TEST_F(ServingTest, AVersionThatNeverHadRoomGetsTheFreedResources) {
  agents = {{"a", 1}};
  auto old = start();
  put("/web", "'cmd':'v2'");
  update(old, v1::TASK_KILLED);
  EXPECT_EQ(command_of(tasks[run_next()]), "v2");
}

TEST_F(ServingTest, ACancelledVersionIsNotTheOneThatHeals) {
  auto old = start();
  request("DELETE",
          "/v2/deployments/" + put("/web", "'cmd':'v2'") + "?force=true");
  put("/web", "'cmd':'v3','cpus':99");
  update(old, v1::TASK_FAILED);
  EXPECT_EQ(command_of(tasks[run_next()]), "v1");
}

TEST_F(ServingTest, AFinishedUpgradeStaysWhileItsGroupIsStuck) {
  start();
  request("PUT", "/v2/apps",
          "[{'id':'/web','cmd':'v2'},{'id':'/big','cmd':'x','cpus':99}]");
  converge();
  pass(60'000);
  update(std::string{tasks.begin()->first}, v1::TASK_KILLED);
  offer();
  EXPECT_EQ(count_by(command_of), (counts{{"v2", 1}}));
}

TEST_F(ServingTest, AVersionThatCrashedJustBeforeABadOneHeals) {
  update(start(), v1::TASK_FAILED);
  put("/web", "'cmd':'v2','cpus':99");
  pass(5'000);
  offer();
  EXPECT_EQ(count_by(command_of), (counts{{"v1", 1}}));
}

TEST_F(ServingTest, AVersionThatNeverWorkedIsNotRevived) {
  put("/web", "'cmd':'v1'");
  update(run_next(), v1::TASK_FAILED);
  put("/web", "'cmd':'v2','cpus':99");
  pass(5'000);
  EXPECT_THAT(offer(), IsEmpty());
}

TEST_F(ServingTest, AStoppedVersionIsNotRevivedByAForcedChange) {
  auto old = start();
  put("/web", "'instances':0");
  put("/web", "'cmd':'v2','instances':1");
  update(old, v1::TASK_KILLED);
  offer();
  EXPECT_EQ(count_by(command_of), (counts{{"v2", 1}}));
}

TEST_F(ServingTest, AnOldServicePortIsNotGivenAwayWhileItIsRouted) {
  start("'ports':[10000]");
  put("/web", "'ports':[10005]");
  put("/other", "'cmd':'x'");
  EXPECT_EQ(to_json(get("/v2/apps/other")["app"]["ports"]), "[10001]");
}

TEST_F(ServingTest, AnUnreachableInstanceStaysRoutedAndSurvivesItsReturn) {
  auto lost = start("'healthChecks':[{}]");
  update(lost, v1::TASK_UNREACHABLE);
  EXPECT_TRUE(routed().contains(lost));
  auto next = run_next();
  update(lost, v1::TASK_RUNNING);
  EXPECT_TRUE(routed().contains(lost));
  EXPECT_EQ(killed, std::set{next});
}

TEST_F(ServingTest, AnInstanceIsUnknownUntilTheNewLeaderConfirmsIt) {
  auto task = start("'healthChecks':[{}]");
  resubscribe();
  auto app = get("/v2/apps/web?embed=agora")["app"];
  EXPECT_EQ(app["tasksUnknown"].number(), 1);
  EXPECT_EQ(app["tasksHealthy"].number(), 0);
  update(task, v1::TASK_RUNNING);
  EXPECT_TRUE(get("/v2/apps/web?embed=agora")["app"]["tasksUnknown"].is_null());
}

TEST_F(ServingTest, ACutOffSingletonKeepsItsPlaceThroughADeletion) {
  const std::string single
    = "'unreachableStrategy':'disabled','upgradeStrategy':{'"
      "minimumHealthCapacity':0,'maximumOverCapacity':0}";
  update(start(single), v1::TASK_UNREACHABLE);
  request("DELETE", "/v2/apps/web/tasks");
  EXPECT_THAT(offer(), IsEmpty());
  request("DELETE", "/v2/apps/web");
  EXPECT_THAT(get("/v2/deployments").items(), IsEmpty());
  fail_over();
  put("/web", "'cmd':'v2'," + single);
  EXPECT_THAT(offer(), IsEmpty());
  request("DELETE", "/v2/apps/web/tasks?wipe=true");
  EXPECT_THAT(offer(), SizeIs(1));
}

} // namespace
} // namespace agora::service
