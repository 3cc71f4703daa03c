// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/frameworks/service/canary/canary_fixture.hpp"

namespace agora::service {
namespace {

using testing::HasSubstr;

TEST_F(CanaryTest, AGoodVersionPassesItsStepsBesideTheWholeOldOne) {
  serve(1);
  release(timed);
  EXPECT_EQ(settled(), "4 v1, 1 v2");
  serve(9, {50, 0}, {950, 0});
  EXPECT_EQ(progress(), "observing at 5");
  serve(1, {50, 0}, {950, 0});
  EXPECT_EQ(settled(), "4 v1, 2 v2");
  EXPECT_EQ(progress(), "observing at 50");
  serve(10, {500, 0}, {500, 0});
  EXPECT_EQ(settled(), "4 v2");
  EXPECT_EQ(outcome_of(deployment_id), "SUCCEEDED");
}

TEST_F(CanaryTest, ErrorsRollBackWithTheirNumbers) {
  serve(1);
  release(timed);
  serve(1, {100, 31}, {1900, 0});
  EXPECT_EQ(reason(), "rolled back at 5 %: 31 of 100 requests failed; the old "
                      "version failed 0 of 1,900");
  EXPECT_THAT(killed, testing::ElementsAreArray(tasks_of("v2")));
  EXPECT_EQ(settled(), "4 v1");
  EXPECT_THAT(explanation_of("/web"), HasSubstr(reason()));
  EXPECT_THAT(request("GET", "/metrics/prometheus").raw.body,
              HasSubstr("canary_rollbacks_total 1\n"));
}

TEST_F(CanaryTest, ALongGoodRunHidesNoLateErrors) {
  release();
  serve(300, {100, 0}, {1900, 0});
  EXPECT_EQ(progress(), "paused at 5");
  serve(3, {100, 30}, {1900, 0});
  EXPECT_EQ(progress(), "rolledBack");
}

TEST_F(CanaryTest, RequestsThatHangNeverPass) {
  release(timed);
  for (uint64_t second = 1; second <= 70; ++second)
    serve(1, {.requests = 35, .unanswered = 15 * second}, {950, 0});
  EXPECT_THAT(reason(), HasSubstr("still wait for an answer"));
}

TEST_F(CanaryTest, AStepPassesOnceItsRequestsAreAnswered) {
  release(timed);
  serve(8, {50, 0}, {950, 0});
  serve(3, {.requests = 50, .unanswered = 50}, {950, 0});
  EXPECT_EQ(progress(), "observing at 5");
  serve(1, {100, 0}, {950, 0});
  EXPECT_EQ(progress(), "starting at 5");
}

TEST_F(CanaryTest, LongPollsAreNoHang) {
  const traffic_counts polls{.requests = 50, .unanswered = 1500};
  put("/web", "'cmd':'v2','canary':{'steps':[{'percent':50,'seconds':10},"
              "{'percent':100,'seconds':10}]}");
  converge();
  serve(10, polls, polls);
  converge();
  serve(9, polls);
  EXPECT_EQ(progress(), "observing at 100");
  serve(1, polls);
  EXPECT_EQ(progress(), "promoted");
}

TEST_F(CanaryTest, MarathonsBalancersLearnOfACanaryWhenItGetsAShare) {
  auto listed = [&](const std::string& query = "") {
    auto count = get("/v2/tasks" + query)["tasks"].items().size();
    EXPECT_EQ(get("/v2/apps/web" + query)["app"]["tasks"].items().size(),
              count);
    return count;
  };
  release("{'percent':0},{'percent':100}");
  EXPECT_EQ(listed(), 4U);
  EXPECT_EQ(listed("?embed=agora"), 8U);
  events.clear();
  promote();
  EXPECT_EQ(listed(), 8U);
  EXPECT_THAT(events, testing::Contains("status_update_event"));
  request("POST", "/agora/rollback/web");
  EXPECT_EQ(listed(), 4U);
}

TEST_F(CanaryTest, TooFewRequestsNeverPass) {
  release(timed);
  serve(69, {1, 0}, {19, 0});
  EXPECT_THAT(explanation_of("/web"), HasSubstr("fewer than 100 requests"));
  EXPECT_EQ(progress(), "observing at 5");
  serve(1);
  EXPECT_THAT(reason(), HasSubstr("deadlineSeconds is over"));
}

TEST_F(CanaryTest, ALostBalancerDoesNotLeaveItToHealth) {
  serve(1);
  release(timed);
  pass(40'000);
  EXPECT_EQ(progress(), "observing at 5");
  pass(30'000);
  EXPECT_THAT(reason(), HasSubstr("report no figures"));
}

TEST_F(CanaryTest, AnOutageOfBothVersionsHoldsTheStep) {
  release(timed);
  serve(30, {50, 50}, {950, 950});
  EXPECT_THAT(explanation_of("/web"), HasSubstr("both versions fail"));
  serve(15);
  EXPECT_EQ(progress(), "observing at 5");
  serve(10, {50, 0}, {950, 0});
  EXPECT_EQ(progress(), "starting at 5");
}

TEST_F(CanaryTest, WithoutABalancerHealthDecides) {
  release("{'percent':25,'seconds':10}");
  EXPECT_THAT(explanation_of("/web"), HasSubstr("judged by health alone"));
  pass(10'000);
  EXPECT_EQ(settled(), "4 v2");
}

TEST_F(CanaryTest, ACrashRollsBackEvenAcrossAFailover) {
  release();
  crash("v2");
  EXPECT_EQ(promote(), 409);
  fail_over();
  pass(2'000);
  EXPECT_EQ(reason(), "rolled back at 5 %: a new instance failed: exit 1");
}

TEST_F(CanaryTest, AFailedCheckRollsBackUnlessTheOldVersionFailsToo) {
  release();
  for (auto [command, healthy] :
       {std::pair{"v2", false}, {"v1", false}, {"v1", true}, {"v2", true}}) {
    report_all(command, healthy);
    for (int i = 0; i < 5; ++i)
      pass(1'000);
  }
  pass(60'000);
  EXPECT_EQ(progress(), "paused at 5");
  report_all("v2", false);
  pass(7'000);
  EXPECT_THAT(reason(), HasSubstr("failed its health check"));
}

TEST_F(CanaryTest, BlueGreenSwitchesAtOnceAndBack) {
  release("{'percent':0},{'percent':100}");
  EXPECT_EQ(settled(), "4 v1, 4 v2");
  serve(2, {}, {1000, 100});
  EXPECT_EQ(promote(), 200);
  serve(5, {1000, 100});
  EXPECT_EQ(progress(), "paused at 100");
  serve(1, {1000, 400});
  EXPECT_EQ(progress(), "paused at 50");
  serve(2, {500, 200}, {500, 50});
  EXPECT_THAT(reason(), HasSubstr("rolled back at 100 %"));
  EXPECT_THAT(killed, testing::ElementsAreArray(tasks_of("v2")));
}

TEST_F(CanaryTest, AFailoverKeepsTheStepAndNeedsNewFigures) {
  release(timed);
  promote();
  converge();
  serve(5, {500, 0}, {500, 0});
  now += 3'600'000;
  fail_over();
  report_all("v1", true);
  report_all("v2", true);
  serve(5);
  EXPECT_EQ(progress(), "observing at 50");
  EXPECT_EQ(settled(), "4 v1, 2 v2");
  serve(1, {500, 0}, {500, 0});
  EXPECT_EQ(progress(), "promoted");
}

TEST_F(CanaryTest, PromotionChecksItsRequest) {
  EXPECT_EQ(promote(), 409);
  EXPECT_EQ(promote("x"), 404);
  release();
  EXPECT_EQ(promote("?dryRun=true"), 400);
  EXPECT_EQ(promote("?full=perhaps"), 400);
  EXPECT_EQ(promote("?step=2"), 409);
  EXPECT_EQ(promote("?step=1"), 200);
  EXPECT_EQ(promote(), 409);
  EXPECT_EQ(promote("?full=true"), 200);
  EXPECT_EQ(settled(), "4 v2");
}

TEST_F(CanaryTest, MarathonsClientsSeeAnOrdinaryDeployment) {
  release();
  EXPECT_EQ(get("/v2/deployments").items().size(), 1U);
  for (const auto* path : {"/v2/apps/web", "/v2/deployments", "/agora/events"})
    EXPECT_THAT(request("GET", path).raw.body,
                testing::Not(HasSubstr("canar")));
  EXPECT_THAT(
    request("GET", "/agora/events?event_type=agora_canary_event").raw.body,
    HasSubstr("paused"));
  request("DELETE", "/v2/deployments/" + deployment_id);
  EXPECT_EQ(settled(), "4 v1");
}

TEST_F(CanaryTest, TheKeysChangeInPlace) {
  auto before = tasks_of("v1");
  put("/web", "'canary':{},'autoscale':{'max':9,'cpuPercent':50}");
  converge();
  put("/web", "'canary':{'steps':[{'percent':7}]},'autoscale':false");
  converge();
  EXPECT_EQ(tasks_of("v1"), before);
}

TEST_F(CanaryTest, BadDefinitionsAreRefusedByName) {
  auto expect_refused
    = [&](const std::string& fields, const std::string& path) {
        auto got = request("PUT", "/v2/apps/bad", "{'cmd':'x'," + fields + "}");
        EXPECT_EQ(got.status, 422) << fields;
        EXPECT_THAT(got.raw.body, HasSubstr('"' + path + '"'));
      };
  const std::string canary = "'canary':{'steps':[{'percent':5}]},";
  const std::string autoscale = "'autoscale':{'max':2,'cpuPercent':50},";
  for (const auto* kind : {"'daemon':true", "'numbered':true",
                           "'container':{'volumes':[{'containerPath':'d','"
                           "persistent':{'size':1}}]}"}) {
    expect_refused(canary + kind, "/canary");
    expect_refused(autoscale + kind, "/autoscale");
  }
  expect_refused(
    canary
      + "'upgradeStrategy':{'minimumHealthCapacity':0,'maximumOverCapacity':0}",
    "/canary");
  expect_refused("'canary':true", "/canary");
  expect_refused("'canary':{'steps':[]}", "/canary/steps");
  for (const std::string second :
       {"'percent':4", "'percent':101", "'percent':5.5", "'seconds':1"})
    expect_refused("'canary':{'steps':[{'percent':5},{" + second + "}]}",
                   "/canary/steps(1)/percent");
  expect_refused("'autoscale':{'min':3,'max':2,'cpuPercent':50}",
                 "/autoscale/min");
  expect_refused("'autoscale':{'cpuPercent':50}", "/autoscale/max");
  for (const std::string ports : {"'labels':{}", "'portDefinitions':[]",
                                  "'portDefinitions':[{'protocol':'udp'}]",
                                  "'labels':{'HAPROXY_0_PORT':'0'}",
                                  "'labels':{'HAPROXY_0_ENABLED':'false'}"})
    expect_refused(ports + ",'autoscale':{'min':0,'max':1}", "/autoscale/min");
  for (const std::string keys : {"'sleepAfter':60", "'min':0,'sleepAfter':0",
                                 "'min':0,'sleepAfter':'soon'"})
    expect_refused("'autoscale':{'max':1,'requestsPerSecond':5," + keys + "}",
                   "/autoscale/sleepAfter");
  expect_refused("'autoscale':{'max':2}", "/autoscale");
  for (const auto& key : {canary, autoscale})
    EXPECT_EQ(
      request(
        "PUT", "/v2/pods/bad",
        "{" + key
          + "'containers':[{'name':'c','exec':{'command':{'shell':'x'}}}]}")
        .status,
      422);
}

} // namespace
} // namespace agora::service
