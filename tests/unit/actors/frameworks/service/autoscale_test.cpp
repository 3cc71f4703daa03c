// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/frameworks/service/autoscale_fixture.hpp"

namespace agora::service {

namespace {

using testing::HasSubstr;

TEST_F(AutoscaleTest, TripledLoadIsMetWithin20SecondsWithoutAVersion) {
  EXPECT_EQ(tasks.size(), 2U);
  load *= 3;
  run(10);
  EXPECT_EQ(tasks.size(), 6U);
  EXPECT_EQ(get("/v2/apps/web/versions")["versions"].items().size(), 1U);
  EXPECT_THAT(
    explanation_of("/web"),
    HasSubstr("from 2 to 6: cpuPercent is 180 on 2 instances (target 60)"));
  run(10);
  auto before = stored;
  run(100);
  EXPECT_EQ(stored, before);
  EXPECT_THAT(request("GET", "/metrics/prometheus").raw.body,
              HasSubstr("agora_app_autoscale_needed{app=\"/web\"} 6"));
}

TEST_F(AutoscaleTest, ThrottledInstancesMeetTripledLoadInTwoSteps) {
  cpus_limit = 1;
  load *= 3;
  run(20);
  EXPECT_EQ(tasks.size(), 6U);
}

TEST_F(AutoscaleTest, ItFollowsRequestsAndDrainsOnTheWayDown) {
  rule = "'min':2,'max':12,'requestsPerSecond':100";
  deploy("v1");
  requests = 200;
  run(20);
  EXPECT_EQ(count(), 2);
  requests = 600;
  run(20);
  EXPECT_EQ(tasks.size(), 6U);
  requests = 0;
  run(55);
  EXPECT_EQ(count(), 6);
  run(12);
  EXPECT_LT(count(), 6);
  EXPECT_THAT(explanation_of("/web"),
              HasSubstr("once balancer edge has drained"));
}

TEST_F(AutoscaleTest, ItStopsAtMaxAndSaysSo) {
  load = 60;
  run(20);
  EXPECT_EQ(count(), 12);
  EXPECT_THAT(explanation_of("/web"), HasSubstr("needs 100 instances"));
}

// hashicorp/nomad#25509
TEST_F(AutoscaleTest, ADeploymentKeepsTheCount) {
  auto first = format_time(target().version());
  grow_to(7);
  EXPECT_EQ(field_value(deploy("v2").raw.headers, "Agora-Warning"), "");
  run(10);
  EXPECT_THAT(std::string{field_value(
                deploy("v3", ",'instances':2").raw.headers, "Agora-Warning")},
              HasSubstr("gets 7 instances instead of 2"));
  EXPECT_EQ(count(), 7);
  put("/web", "'version':'" + first + "'");
  EXPECT_EQ(count(), 7);
}

// nomad-ops/nomad-ops#21
TEST_F(AutoscaleTest, ScalingIsNoDriftOfASite) {
  auto exported = to_json(get("/agora/site"));
  grow_to(7);
  EXPECT_EQ(to_json(get("/agora/site")), exported);
  EXPECT_EQ(
    to_json(
      request("POST", "/agora/site?dryRun=true", exported).body["changes"]),
    "[]");
  EXPECT_EQ(request("POST", "/agora/site", exported).status, 200);
  EXPECT_EQ(count(), 7);
}

// hashicorp/nomad#14669
TEST_F(AutoscaleTest, StartingInstancesRaiseNothing) {
  rule += ",'memPercent':50";
  burn_seconds = 25;
  deploy("v2", ",'minReadySeconds':10");
  run(70);
  EXPECT_EQ(count_by(command_of), (counts{{"v2", 2}}));
  EXPECT_EQ(std::ranges::count(events, "agora_autoscale_event"), 0);
  rule += ",'warmUpSeconds':0";
  deploy("v3");
  run(15);
  EXPECT_GT(count(), 2);
}

TEST_F(AutoscaleTest, InstancesThatBurnCpuBeforeTheyServeAskForNoMore) {
  rule = "'min':1,'max':12,'cpuPercent':60";
  load = 0.5;
  deploy("v1");
  run(80);
  ASSERT_EQ(count(), 1);
  burn_seconds = 25;
  load = 0.9;
  for (int second = 0; second < 90; ++second) {
    run(1);
    ASSERT_LE(count(), 2) << second;
  }
  EXPECT_EQ(count(), 2);
}

TEST_F(AutoscaleTest, RequestsAreSharedByTheInstancesThatServe) {
  auto app = target().app();
  app.mutable_autoscale()->clear_cpu_percent();
  app.mutable_autoscale()->set_requests_per_second(4);
  usage_survey used;
  used.instances = 4;
  used.available = 2;
  used.starting = 2;
  auto estimate = estimate_load(app, used, 11, traffic_coverage::complete);
  EXPECT_EQ(estimate.figures,
            "requestsPerSecond is 5.5 on 2 instances (target 4)");
  EXPECT_EQ(estimate.at_least, 2.75);
}

// hashicorp/nomad#8143
TEST_F(AutoscaleTest, ADeploymentGoesOnAndIsOnlyScaledUp) {
  deploy("v2", ",'constraints':[['hostname','IS','none']]");
  load = 3;
  run(12);
  EXPECT_EQ(count_by(command_of), (counts{{"v1", 5}}));
  load = 0;
  run(100);
  EXPECT_EQ(count(), 5);
  EXPECT_EQ(outcome_of(deployment), "RUNNING");
}

// hashicorp/nomad-autoscaler#529
TEST_F(AutoscaleTest, OneTargetThatIsMetKeepsTheCount) {
  grow_to(6);
  rule += ",'memPercent':50";
  deploy("v1");
  load = 0;
  run(80);
  EXPECT_EQ(count(), 6);
  mem = 25;
  run(70);
  EXPECT_EQ(count(), 3);
  load = 1.8;
  run(100);
  EXPECT_EQ(count(), 3);
}

// hashicorp/nomad-autoscaler#562
TEST_F(AutoscaleTest, OneTargetWithoutFiguresForbidsOnlyGoingDown) {
  rule += ",'requestsPerSecond':100";
  deploy("v1");
  grow_to(6);
  load = 0;
  run(100);
  EXPECT_EQ(count(), 6);
  EXPECT_THAT(explanation_of("/web"), HasSubstr("no balancer measures"));
}

// hashicorp/nomad-autoscaler#577
TEST_F(AutoscaleTest, NewBoundsHoldWithoutFigures) {
  rule = "'min':5,'max':7,'requestsPerSecond':1";
  deploy("v1");
  run(5);
  EXPECT_EQ(tasks.size(), 5U);
}

TEST_F(AutoscaleTest, ASilentAgentForbidsGoingDown) {
  grow_to(6);
  silent_task = tasks.begin()->first;
  load = 0;
  run(100);
  EXPECT_EQ(count(), 6);
  EXPECT_THAT(explanation_of("/web"), HasSubstr("no usage for 1 of"));
  silent_task.clear();
  run(70);
  EXPECT_EQ(tasks.size(), 2U);
}

TEST_F(AutoscaleTest, AnOutageIsNoLowLoad) {
  grow_to(6);
  deploy("v2", ",'healthChecks':[{'maxConsecutiveFailures':0}]");
  converge();
  for (const auto& entry : tasks)
    report_health(entry.first, false);
  load = 0;
  run(120);
  EXPECT_EQ(count(), 6);
  EXPECT_THAT(explanation_of("/web"), HasSubstr("no instance is available"));
}

TEST_F(AutoscaleTest, ACounterThatDipsOrResetsRaisesNothing) {
  auto& used = counters.begin()->second.second;
  used -= 20;
  run(2);
  used += 20;
  run(3);
  EXPECT_NEAR(get("/agora/usage/web")["cpus"].number(), 1.2, 0.01);
  used = 0;
  run(14);
  EXPECT_NEAR(get("/agora/usage/web")["cpus"].number(), 1.2, 0.01);
}

TEST_F(AutoscaleTest, AFailoverOrAStepOfTheClockRestartsTheWait) {
  grow_to(6);
  load = 0;
  run(50);
  fail_over();
  meet_new_master();
  EXPECT_THAT(explanation_of("/web"), HasSubstr("from 2 to 6"));
  for (const timestamp step : {3'600'000, -1'800'000}) {
    run(50);
    EXPECT_EQ(count(), 6);
    pass(step);
  }
  run(70);
  EXPECT_EQ(count(), 2);
}

TEST_F(AutoscaleTest, ItScalesACanaryAndItsRollbackKeepsTheCount) {
  deploy("v2", ",'canary':{'steps':[{'percent':25}]}");
  run(40);
  grow_to(8);
  EXPECT_EQ(count_by(command_of), (counts{{"v1", 8}, {"v2", 2}}));
  load = 2.4;
  run(80);
  EXPECT_EQ(count_by(command_of), (counts{{"v1", 4}, {"v2", 1}}));
  EXPECT_EQ(request("POST", "/agora/rollback/web").status, 200);
  run(1);
  EXPECT_EQ(count_by(command_of), (counts{{"v1", 4}}));
}

TEST_F(AutoscaleTest, AUserMayScaleWithinTheBoundsOrSuspend) {
  EXPECT_THAT(scale_to(13).raw.body, HasSubstr("from 2 to 12"));
  auto undone = scale_to(9).body["deploymentId"].text();
  request("DELETE", "/v2/deployments/" + undone);
  EXPECT_EQ(count(), 2);
  EXPECT_EQ(scale_to(8).status, 200);
  run(55);
  EXPECT_EQ(tasks.size(), 8U);
  EXPECT_EQ(scale_to(0).status, 200);
  run(20);
  EXPECT_EQ(tasks.size(), 0U);
  deploy("v1");
  EXPECT_EQ(count(), 2);
}

TEST_F(AutoscaleTest, OtherAppsAreMeasuredOnlyWhileSomeoneLooks) {
  put("/web", "'autoscale':{}");
  readings = 0;
  run(10);
  EXPECT_EQ(readings, 0U);
  EXPECT_TRUE(get("/agora/usage/web")["cpus"].is_null());
  run(5);
  EXPECT_EQ(get("/agora/usage/web")["mem"].number(), 100);
  pass(601'000);
  EXPECT_FALSE(machine->view().scaler.next_deadline());
}

// A measurement for docs/running/autoscaling.md. It includes the fixture's own
// work.
TEST_F(AutoscaleTest, DISABLED_CostOf10000Instances) {
  agents = {{"a", 1000}, {"b", 1000}};
  for (int i = 0; i < 2000; ++i)
    put("/app" + std::to_string(i),
        "'cmd':'x','cpus':0.01,'mem':0,'ports':[],"
        "'autoscale':{'min':5,'max':9,'cpuPercent':60}");
  run(60);
  ASSERT_GE(tasks.size(), 10'000U);
  auto began = std::clock();
  for (int i = 0; i < 200; ++i) {
    pass(500);
    answer_usage();
  }
  auto percent = static_cast<double>(std::clock() - began) / CLOCKS_PER_SEC;
  std::cout << percent << " % of a core\n";
  EXPECT_EQ(get("/agora/usage/app7")["measured"].number(), 5);
  EXPECT_LT(percent, 5);
}

} // namespace

} // namespace agora::service
