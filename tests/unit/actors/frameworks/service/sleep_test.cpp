// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/frameworks/service/service_fixture.hpp"

namespace agora::service {

namespace {

class AppSleepTest : public ServiceTest {
protected:
  AppSleepTest() {
    put("/web", "'cmd':'v1','autoscale':{'min':0,'max':3,'requestsPerSecond':5,"
                "'sleepAfter':'20s'}");
    run(5);
  }

  void send_report() {
    catalog::Report report;
    report.mutable_findings();
    auto& output = *report.add_outputs();
    output.set_kind("haproxy");
    output.set_measures(true);
    output.set_holds(holds);
    auto& sample = *report.add_traffic();
    sample.set_output("haproxy");
    sample.set_until_ms(now);
    sample.set_duration_ms(1'000);
    if (is_used)
      report.add_in_use("/web");
    for (const auto& [id, one] :
         machine->view().context.table.find("/web")->instances)
      if (one.record.stopping())
        report.add_drained(id);
    ASSERT_FALSE(machine->commands().report_balancer("edge", report));
  }

  void run(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      if (reports)
        send_report();
      pass(1'000);
      if (!suppressed)
        offer();
      for (const auto& entry : std::map{tasks})
        if (!killed.contains(entry.first))
          report_health(entry.first, is_healthy);
        else if (kills_end)
          update(entry.first, v1::TASK_KILLED);
    }
  }

  json_value app_health() {
    return get("/v2/apps/web?embed=agora")["app"]["health"];
  }

  bool is_asleep() {
    return app_health()["asleep"].is_true();
  }

  void expect_awake_because(const std::string& reason) {
    run(60);
    EXPECT_FALSE(is_asleep());
    EXPECT_NE(explanation_of("/web").find(reason), std::string::npos)
      << explanation_of("/web");
  }

  bool reports = true;
  bool holds = true;
  bool is_used = false;
  bool is_healthy = true;
  bool kills_end = true;
};

TEST_F(AppSleepTest, SleepsAsFineThroughAFailoverUntilARequest) {
  run(10);
  EXPECT_FALSE(is_asleep());
  run(30);
  fail_over();
  run(5);
  EXPECT_TRUE(tasks.empty());
  EXPECT_EQ(app_health()["state"].text(), "fine");
  is_used = true;
  run(1);
  ASSERT_EQ(tasks.size(), 1U);
  expect_awake_because("a request woke it");
}

TEST_F(AppSleepTest, RequestDoesNotWaitForTheInstanceThatIsStopping) {
  kills_end = false;
  run(40);
  ASSERT_EQ(killed.size(), 1U);
  is_used = true;
  run(1);
  EXPECT_EQ(tasks.size(), 2U);
}

TEST_F(AppSleepTest, SilentBalancerKeepsItAwake) {
  reports = false;
  expect_awake_because("edge is lost");
}

TEST_F(AppSleepTest, BalancerThatCannotHoldWakesIt) {
  run(40);
  holds = false;
  expect_awake_because("cannot hold requests");
}

TEST_F(AppSleepTest, FailureIsNotHiddenBySleep) {
  run(10);
  is_healthy = false;
  expect_awake_because("stays awake: no instance is available");
}

TEST_F(AppSleepTest, UnchangedDefinitionLeavesItAsleep) {
  run(40);
  request("PUT", "/v2/apps/web", "{'cmd':'v1'}");
  run(5);
  EXPECT_TRUE(is_asleep());
}

TEST_F(AppSleepTest, DeploymentWakesItAndSuspensionLasts) {
  run(40);
  put("/web", "'cmd':'v2'");
  run(15);
  EXPECT_EQ(count_by(command_of)["v2"], 1);
  EXPECT_EQ(tasks.size(), 1U);
  run(40);
  EXPECT_TRUE(is_asleep());
  put("/web", "'instances':0");
  is_used = true;
  run(10);
  EXPECT_TRUE(tasks.empty());
  EXPECT_FALSE(is_asleep());
}

TEST_F(AppSleepTest, RequestAtAnyMomentGetsAnInstance) {
  for (int idle = 18; idle < 30; ++idle)
    for (auto fails_over : {false, true}) {
      is_used = false;
      run(idle);
      if (fails_over)
        fail_over();
      is_used = true;
      run(4);
      ASSERT_EQ(tasks.size(), 1U) << idle;
      ASSERT_FALSE(is_asleep()) << idle;
    }
}

} // namespace

} // namespace agora::service
