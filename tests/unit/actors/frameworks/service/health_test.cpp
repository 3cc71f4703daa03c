// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
//
// The one health of an app, and what a change is warned of.
#include "actors/frameworks/service/deployment/crash_watch.hpp"
#include "tests/unit/actors/frameworks/service/service_fixture.hpp"

#include <gmock/gmock.h>

namespace agora::service {
namespace {

using testing::HasSubstr;
using testing::Not;

class AppHealthTest : public ServiceTest {
protected:
  json_value entry() {
    return get("/agora/health/web")["services"].items().at(0);
  }

  /// "crashing 3".
  std::string health() {
    auto found = entry()["health"];
    return found["state"].text() + " " + to_json(found["restarts"]);
  }

  /// Waits out the backoff, and has the next instance run.
  std::string launch() {
    pass(std::max<timestamp>(
      machine->view().context.table.find("/web")->failure.delayed_until() - now,
      0));
    auto task = offer().at(0);
    update(task, v1::TASK_RUNNING);
    return task;
  }

  void exit_with(const std::string& task, int code) {
    update(task, code == 0 ? v1::TASK_FINISHED : v1::TASK_FAILED,
           [code](v1::TaskStatus& status) {
             status.set_message("command exited with status "
                                + std::to_string(code));
           });
  }

  void crash(int times, int code = 1, timestamp after = 0) {
    for (int i = 0; i < times; ++i) {
      auto task = launch();
      pass(after);
      exit_with(task, code);
    }
  }

  std::string warnings_of(const std::string& body) {
    auto got = request("PUT", "/agora/definitions?force=true", body);
    EXPECT_EQ(got.status, 200) << got.raw.body;
    std::string all;
    for (const auto& [name, value] : got.raw.headers)
      all += name == "Agora-Warning" ? value + "\n" : "";
    return all;
  }

  const std::string checked
    = "'cmd':'v1','healthChecks':[{'protocol':'COMMAND','command':'true'}]";
};

TEST_F(AppHealthTest, ANewAppIsFineOnlyAfterMinReadySeconds) {
  auto deployment = put("/web", "'cmd':'v1'");
  EXPECT_EQ(health(), "deploying 0");
  launch();
  EXPECT_EQ(outcome_of(deployment), "SUCCEEDED");
  pass(2'999);
  EXPECT_EQ(health(), "deploying 0");
  pass(1);
  EXPECT_EQ(health(), "fine 0");
}

TEST_F(AppHealthTest, ACrashingAppCrashesAlsoWhileItRuns) {
  put("/web", "'cmd':'v1'");
  crash(3, 1, 1'000);
  EXPECT_EQ(health(), "crashing 3");
  launch();
  pass(2'999);
  EXPECT_EQ(health(), "crashing 3");
  pass(1);
  EXPECT_EQ(health(), "fine 3");
}

TEST_F(AppHealthTest, AnAppIsNotFineBetweenItsFirstFailures) {
  put("/web", "'cmd':'v1'");
  crash(1, 1, 1'000);
  launch();
  pass(2'999);
  EXPECT_EQ(health(), "waiting 1");
}

TEST_F(AppHealthTest, AFailureOfTheOldVersionIsNotBlamedOnTheNewOne) {
  put("/web", checked);
  converge();
  auto old = tasks.begin()->first;
  put("/web", checked + ",'env':{'NEW':'1'}");
  crash(3, 1);
  exit_with(old, 127);
  EXPECT_EQ(health(), "crashing 3");
  EXPECT_THAT(to_json(entry()), Not(HasSubstr("127")));
  EXPECT_FALSE(entry()["needsChange"].is_true());
}

TEST_F(AppHealthTest, RecoversWhenAnInstanceLastsTwiceAsLong) {
  put("/web", "'cmd':'v1'");
  crash(2, 1, 20'000);
  EXPECT_EQ(health(), "waiting 2");
  crash(1, 1, 20'000);
  launch();
  pass(39'999);
  EXPECT_EQ(health(), "crashing 3");
  pass(1);
  EXPECT_EQ(health(), "fine 3");
}

TEST_F(AppHealthTest, ASlowCrashLoopCrashesAlsoBetweenItsFailures) {
  put("/web", "'cmd':'v1'");
  crash(3, 3, 330'000);
  for (int restarts = 3; restarts < 6; ++restarts) {
    auto task = launch();
    pass(330'000);
    EXPECT_EQ(health(), "crashing " + std::to_string(restarts));
    exit_with(task, 3);
  }
  launch();
  pass(660'000);
  EXPECT_EQ(health(), "fine 6");
}

TEST_F(AppHealthTest, FailuresAfterAnHourOfWorkAreNotInARow) {
  put("/web", "'cmd':'v1'");
  crash(4, 3, 3'600'000);
  EXPECT_EQ(health(), "waiting 4");
}

TEST_F(AppHealthTest, OneLateFailureAfterABadStartIsNoCrash) {
  put("/web", "'cmd':'v1'");
  crash(2);
  crash(1, 3, 2'400'000);
  EXPECT_EQ(health(), "waiting 3");
}

TEST_F(AppHealthTest, AnOldInstanceThatJoinsACrashDoesNotProlongIt) {
  put("/web", "'cmd':'v1','instances':2");
  converge();
  pass(86'400'000);
  auto old = tasks.begin()->first;
  exit_with(std::string{tasks.rbegin()->first}, 3);
  crash(6);
  exit_with(old, 3);
  pass(300'000);
  converge();
  pass(300'000);
  EXPECT_EQ(health(), "fine 8");
}

TEST_F(AppHealthTest, ALargeAppCrashesSlowlyOnlyIfItsInstancesKeepFailing) {
  put("/web", "'cmd':'v1','instances':3");
  converge();
  for (int failed = 1; failed <= 9; ++failed) {
    pass(310'000);
    exit_with(std::string{tasks.begin()->first}, 3);
    EXPECT_EQ(health().starts_with("crashing"), failed == 9) << failed;
    launch();
  }
}

TEST_F(AppHealthTest, ARecoveredCrashDoesNotReturnWithAKill) {
  put("/web", "'cmd':'v1'");
  crash(3);
  auto task = launch();
  pass(60'000);
  update(task, v1::TASK_KILLED);
  EXPECT_EQ(health(), "waiting 3");
}

TEST_F(AppHealthTest, ACrashOutlastsAFailoverAndEndsWithANewVersion) {
  put("/web", checked);
  crash(4, 3);
  fail_over();
  pass(3'600'000);
  EXPECT_EQ(health(), "crashing 4");
  put("/web", "'cmd':'v2'");
  EXPECT_EQ(health(), "deploying 0");
  crash(3);
  EXPECT_EQ(health(), "crashing 3");
}

TEST_F(AppHealthTest, AFirstVersionThatNeverWorkedIsRejected) {
  put("/web", "'cmd':'typo'");
  crash(3);
  put("/web", "'cmd':'v2'");
  put("/big", "'cmd':'v1','cpus':99");
  put("/big", "'cpus':1");
  put("/good", "'cmd':'v1'");
  converge();
  put("/good", "'cmd':'v2'");
  EXPECT_EQ(get("/agora/rollback/web")["rejected"].items().size(), 1U);
  EXPECT_EQ(get("/agora/rollback/big")["rejected"].items().size(), 1U);
  EXPECT_EQ(get("/agora/rollback/good")["rejected"].items().size(), 0U);
}

TEST_F(AppHealthTest, AnAppWithoutInstancesIsFine) {
  put("/web", "'cmd':'v1'");
  crash(3);
  put("/web", "'instances':0");
  EXPECT_EQ(health(), "fine 3");
}

TEST_F(AppHealthTest, ACommandThatEndsWellMayBeAJob) {
  put("/web", "'cmd':'v1'");
  crash(3, 0);
  EXPECT_THAT(entry()["health"]["reason"].text(), HasSubstr("kind: job"));
}

TEST_F(AppHealthTest, OnlyACrashThatCannotEndNeedsAChange) {
  put("/web", checked);
  crash(5, 1);
  EXPECT_FALSE(entry()["needsChange"].is_true());
  crash(1, 127);
  EXPECT_TRUE(entry()["needsChange"].is_true());
  request("PUT", "/v2/apps/web?rollbackAfter=600", "{" + checked + "}");
  EXPECT_FALSE(entry()["needsChange"].is_true());
}

TEST_F(AppHealthTest, TheCauseDecidesWhateverTheMessageSays) {
  put("/web", checked);
  crash(5, 1);
  for (auto code : {127, 1}) {
    update(launch(), v1::TASK_FAILED, [code](v1::TaskStatus& status) {
      status.set_message(code == 1 ? "cannot execute" : "reworded");
      status.mutable_cause()->set_step(v1::TaskCause::COMMAND);
      status.mutable_cause()->set_exit_code(code);
    });
    EXPECT_EQ(entry()["needsChange"].is_true(), code == 127);
    EXPECT_EQ(entry()["health"]["code"].text(), "command_failed");
  }
}

TEST_F(AppHealthTest, IgnoresACauseThatAnOlderSchedulerLeftBehind) {
  FailureRecord failure;
  failure.mutable_cause()->set_exit_code(127);
  failure.set_cause_at(1);
  failure.set_at(2);
  failure.set_message("command exited with status 3");
  EXPECT_EQ(cause_of(failure).exit_code(), 3);
}

TEST_F(AppHealthTest, WarningsAndErrorsHaveCodes) {
  auto got = request("PUT", "/v2/apps/web", "{'cmd':'x','stray':'daily'}");
  EXPECT_THAT(std::string{field_value(got.raw.headers, "Agora-Warning-Codes")},
              HasSubstr("unknown_key"));
  got = request("PUT", "/agora/nothing", "{}");
  EXPECT_EQ(field_value(got.raw.headers, "Agora-Code"), "unknown_request");
}

TEST_F(AppHealthTest, AnUnhealthyInstanceIsNamedAndWaitedFor) {
  put("/web", checked);
  report_health(launch(), false);
  EXPECT_THAT(entry()["health"]["reason"].text(), HasSubstr("is unhealthy"));
  EXPECT_FALSE(entry()["needsChange"].is_true());
}

TEST_F(AppHealthTest, ACrashNeedsNoChangeWhileItsFixWaitsForAMigration) {
  put("/web", checked);
  crash(3, 127);
  request("PUT", "/v2/apps/web?force=true",
          "{'cmd':'v2','before':[{'cmd':'m'}]}");
  EXPECT_FALSE(entry()["needsChange"].is_true());
}

TEST_F(AppHealthTest, ADeploymentWithoutProgressIsOverdue) {
  put("/web", checked);
  launch();
  pass(599'999);
  EXPECT_EQ(health(), "deploying 0");
  pass(1);
  EXPECT_EQ(health(), "overdue 0");
}

TEST_F(AppHealthTest, ACancelledUpgradeIsHalted) {
  put("/web", checked);
  converge();
  auto upgrade = put("/web", "'cmd':'v2'");
  request("DELETE", "/v2/deployments/" + upgrade + "?force=true");
  EXPECT_EQ(health(), "halted 0");
  EXPECT_THAT(to_json(get("/agora/doctor")), HasSubstr("is halted"));
}

TEST_F(AppHealthTest, EveryViewHasTheSameHealth) {
  put("/web", checked);
  crash(3, 3);
  auto expected = to_json(entry()["health"]);
  EXPECT_EQ(to_json(get("/v2/apps/web?embed=agora")["app"]["health"]),
            expected);
  EXPECT_EQ(to_json(get("/v2/apps?embed=agora")["apps"].items()[0]["health"]),
            expected);
  EXPECT_EQ(to_json(get("/agora/explain/web")["health"]), expected);
  EXPECT_THAT(to_json(get("/agora/doctor")),
              HasSubstr("is crashing: 3 restarts"));
  auto metrics = request("GET", "/metrics/prometheus").raw.body;
  EXPECT_THAT(metrics,
              HasSubstr(R"(agora_app_health{app="/web",state="crashing"} 1)"));
  EXPECT_THAT(metrics, HasSubstr(R"(agora_app_restarts_total{app="/web"} 3)"));
  // Marathon's clients reject unknown keys.
  EXPECT_TRUE(get("/v2/apps/web")["app"]["health"].is_null());
}

TEST_F(AppHealthTest, AnAnswerCanBeDeployedAgainButAMistypedKeyIsRefused) {
  put("/web", "'cmd':'v1'");
  EXPECT_EQ(warnings_of(to_json(get("/v2/apps/web?embed=agora")["app"])), "");
  auto refused = request("PUT", "/v2/apps/web", "{'health':{'path':'/'}}");
  EXPECT_EQ(refused.status, 422);
  EXPECT_THAT(refused.raw.body, HasSubstr("/health"));
}

TEST_F(AppHealthTest, ListsAGroupAndRefusesAnUnknownId) {
  put("/shop/a", "'cmd':'v1'");
  put("/shop/deep/b", "'cmd':'v1'");
  put("/shopping", "'cmd':'v1'");
  EXPECT_EQ(get("/agora/health/shop")["services"].items().size(), 2U);
  EXPECT_EQ(get("/agora/health/")["services"].items().size(), 3U);
  EXPECT_EQ(request("GET", "/agora/health/sho").status, 404);
}

TEST_F(AppHealthTest, WarnsOfNamedServicesThatDoNotExist) {
  const std::string web = "{'id':'/web','cmd':'v1','dependencies':['/data'],"
                          "'addresses':{'DB':{'app':'/data/db'}}}";
  auto warnings = warnings_of(web);
  EXPECT_THAT(warnings, HasSubstr("does not wait for /data, which does not"));
  EXPECT_THAT(warnings, HasSubstr("addresses of /data/db, which does not"));
  EXPECT_EQ(warnings_of("[" + web + ",{'id':'/data/db','cmd':'db'}]"), "");
}

TEST_F(AppHealthTest, AWrongIdGetsOnlyItsOwnError) {
  for (const auto& [path, body] : std::map<std::string, std::string>{
         {"/v2/apps/my_app", "{'id':'/my_app','cmd':'sleep 9'}"},
         {"/v2/apps", "[{'id':'/my_app','cmd':'sleep 9'}]"},
         {"/agora/definitions", "{'id':'/my_app','cmd':'sleep 9'}"},
         {"/v2/groups", "{'id':'/my_group','apps':[{'id':'a','cmd':'a'}]}"},
         {"/v2/pods/my_pod", "{'id':'/my_pod','containers':[{'name':'a',"
                             "'resources':{'cpus':1,'mem':32},"
                             "'exec':{'command':{'shell':'a'}}}]}"}}) {
    auto details = request("PUT", path, body).body["details"];
    ASSERT_EQ(details.items().size(), 1U) << to_json(details);
    const auto& errors = details.items()[0]["errors"].items();
    ASSERT_EQ(errors.size(), 1U) << to_json(details);
    EXPECT_THAT(errors[0].text(), HasSubstr("lower-case letters"));
  }
}

TEST_F(AppHealthTest, WarnsOfPortInAPortMapping) {
  for (const auto* network : {"container/bridge", "host"})
    EXPECT_THAT(
      warnings_of("{'id':'/web','networks':[{'mode':'" + std::string{network}
                  + "'}],'container':{'docker':{'image':'web'},"
                    "'portMappings':[{'containerPort':80,'port':8080}]}}"),
      HasSubstr("has no effect"));
}

TEST_F(AppHealthTest, SamplesDifferOnlyInWhatTheMasterChecks) {
  auto samples
    = request("PUT", "/agora/definitions?dryRun=true&embed=agora",
              "[{'id':'/a','cmd':'a','env':{'KEY':'hush'}},{'id':'/b','cmd':"
              "'b'},{'id':'/c','cmd':'c','user':'www'},"
              "{'id':'/d','cmd':'d','instances':0}]")
        .body["samples"]
        .items();
  ASSERT_EQ(samples.size(), 3U);
  for (auto& one : samples)
    one.take("id");
  EXPECT_EQ(to_json(samples[0]), to_json(samples[1]));
  EXPECT_THAT(to_json(samples[0]), Not(HasSubstr("hush")));
  EXPECT_THAT(to_json(samples[2]), HasSubstr("www"));
}

} // namespace
} // namespace agora::service
