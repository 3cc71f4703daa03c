// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// What else may happen during a canary. Comments name the public reports of
// other schedulers that a case comes from.
#include "tests/unit/actors/frameworks/service/canary/canary_fixture.hpp"

namespace agora::service {
namespace {

// hashicorp/nomad#8439
TEST_F(CanaryTest, AStableInstanceIsReplacedByTheStableVersion) {
  release();
  pass(5'000);
  crash("v1");
  request("DELETE", "/v2/apps/web/tasks/" + tasks_of("v1").at(0));
  EXPECT_EQ(settled(), "4 v1, 1 v2");
  pass(5'000);
  EXPECT_EQ(progress(), "paused at 5");
}

// hashicorp/nomad#5619
TEST_F(CanaryTest, ACancelledDeploymentNeverLaunchesItsVersion) {
  release();
  request("DELETE", "/v2/deployments/" + deployment_id + "?force=true");
  EXPECT_EQ(progress(), "halted at 0");
  update(tasks_of("v1").at(0), v1::TASK_GONE);
  EXPECT_EQ(settled(), "4 v1");
  EXPECT_EQ(promote("?full=true"), 409);
  release();
  EXPECT_EQ(progress(), "paused at 5");
  request("DELETE", "/v2/deployments/" + deployment_id + "?force=true");
  EXPECT_EQ(request("POST", "/agora/rollback/web").status, 200);
  EXPECT_EQ(web().target()->app().cmd(), "v1");
}

// hashicorp/nomad#8671
TEST_F(CanaryTest, BothVersionsReturnAfterTheLossOfAllAgents) {
  release();
  while (!tasks.empty())
    update(std::string{tasks.begin()->first}, v1::TASK_GONE);
  agents = {{"d", 4}};
  EXPECT_EQ(settled(), "4 v1");
  agents.push_back({"e"});
  EXPECT_EQ(settled(), "4 v1, 1 v2");
}

// hashicorp/nomad#17842
TEST_F(CanaryTest, ADrainedCanaryMovesAndCanBePromoted) {
  release();
  auto host = host_of(tasks.at(tasks_of("v2").at(0)));
  agents = {{"d"}};
  v1::scheduler::Event drain;
  auto& notice = *drain.mutable_inverse_offers()->add_inverse_offers();
  notice.mutable_id()->set_value("drain");
  notice.mutable_agent_id()->set_value(host);
  handle(drain);
  EXPECT_THAT(killed, testing::IsEmpty());
  EXPECT_EQ(settled(), "4 v1, 1 v2");
  EXPECT_FALSE(count_by(host_of).contains(host));
  EXPECT_EQ(promote(), 200);
}

// hashicorp/nomad#20308
TEST_F(CanaryTest, ACanaryThatWaitedForRoomStillPassesByItself) {
  agents.clear();
  release("{'percent':5,'seconds':10}");
  pass(55'000);
  agents = {{"d"}};
  converge();
  pass(9'000);
  EXPECT_EQ(progress(), "observing at 5");
  pass(1'000);
  EXPECT_EQ(settled(), "4 v2");
}

// d2iq-archive/marathon-lb#657
TEST_F(CanaryTest, RequestsShiftOnlyToAvailableInstances) {
  release("{'percent':5},{'percent':100}");
  promote();
  for (const auto& task : offer()) {
    update(task, v1::TASK_RUNNING);
    EXPECT_EQ(progress(), "starting at 5");
    report_health(task, true);
  }
  converge();
  EXPECT_EQ(progress(), "paused at 100");
  promote();
  EXPECT_THAT(killed, testing::ElementsAreArray(tasks_of("v1")));
}

TEST_F(CanaryTest, WithoutRoomItEndsAndTheOldVersionStaysWhole) {
  agents.clear();
  release(timed, ",'upgradeStrategy':{'minimumHealthCapacity':0.5}");
  pass(60'000);
  EXPECT_THAT(reason(),
              testing::HasSubstr("0 of 1 new instances are available"));
  EXPECT_EQ(settled(), "4 v1");
}

TEST_F(CanaryTest, OnlyALaterScaleAppliesToTheOldVersion) {
  release("{'percent':50}", ",'instances':2");
  EXPECT_EQ(settled(), "4 v1, 1 v2");
  put("/web", "'instances':6");
  EXPECT_EQ(progress(), "paused at 50");
  EXPECT_EQ(settled(), "6 v1, 3 v2");
  request("POST", "/agora/rollback/web");
  EXPECT_EQ(settled(), "6 v1");
}

TEST_F(CanaryTest, ARollbackDoesNotWaitForMissingStableInstances) {
  release();
  crash("v1");
  request("POST", "/agora/rollback/web");
  EXPECT_THAT(killed, testing::ElementsAreArray(tasks_of("v2")));
}

TEST_F(CanaryTest, ACanaryDoesNotReplaceAnUnreachableStableInstance) {
  release("{'percent':0},{'percent':100}");
  update(tasks_of("v1").at(0), v1::TASK_UNREACHABLE);
  pass(1'000);
  EXPECT_THAT(killed, testing::IsEmpty());
}

TEST_F(CanaryTest, AThirdVersionStartsAnewBesideTheStableOne) {
  release();
  promote();
  converge();
  put("/web", "'cmd':'v3'");
  EXPECT_EQ(settled(), "4 v1, 1 v3");
  EXPECT_EQ(progress(), "paused at 5");
  request("DELETE", "/v2/apps/web?force=true");
  EXPECT_EQ(settled(), "");
}

TEST_F(CanaryTest, OnlyAVersionThatHasServedReturnsWithoutSteps) {
  auto version = [&] {
    return "'version':'" + format_time(web().target()->version()) + "'";
  };
  auto first = version();
  release();
  auto withdrawn = version();
  request("POST", "/agora/rollback/web");
  converge();
  put("/web", withdrawn);
  EXPECT_EQ(settled(), "4 v1, 1 v2");
  promote("?full=true");
  converge();
  put("/web", first);
  EXPECT_EQ(settled(), "4 v1");
  request("POST", "/v2/apps/web/restart");
  EXPECT_EQ(settled(), "4 v1");
  put("/web", "'cmd':'v2'");
  EXPECT_EQ(settled(), "4 v1, 1 v2");
}

TEST_F(CanaryTest, ItWaitsForItsDependenciesAndRollsThemBack) {
  deployment_id = request("PUT", "/v2/apps",
                          "[{'id':'/db','cmd':'db'},{'id':'/"
                          "web','cmd':'v2','dependencies':['/db']}]")
                    .body["deploymentId"]
                    .text();
  pass(3'600'000);
  EXPECT_EQ(progress(), "halted at 0");
  EXPECT_EQ(settled(), "1 db, 4 v1, 1 v2");
  crash("v2");
  pass(2'000);
  EXPECT_THAT(reason(), testing::StartsWith("/web rolled back at 1 %"));
  EXPECT_EQ(settled(), "4 v1");
}

} // namespace
} // namespace agora::service
