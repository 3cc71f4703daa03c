// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/frameworks/service/service_fixture.hpp"

namespace agora::service {
namespace {

using testing::Contains;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

using DeploymentTest = ServiceTest;

TEST_F(DeploymentTest, WantsOffersOnlyWhileInstancesAreMissing) {
  EXPECT_TRUE(suppressed);
  auto id = put("/web", "'cmd':'v1','instances':3");
  EXPECT_FALSE(suppressed);
  converge();
  EXPECT_TRUE(suppressed);
  EXPECT_EQ(count_by(host_of), (counts{{"a", 1}, {"b", 1}, {"c", 1}}));
  EXPECT_EQ(outcome_of(id), "SUCCEEDED");
}

TEST_F(DeploymentTest, BackoffGrowsAlthoughTasksReachRunning) {
  put("/web", "'cmd':'x','backoffFactor':2,'maxLaunchDelaySeconds':8");
  for (const timestamp delay : {1000, 2000, 4000, 8000, 8000}) {
    auto task = offer().at(0);
    update(task, v1::TASK_RUNNING);
    pass(15'000);
    update(task, v1::TASK_FAILED);
    fail_over();
    pass(delay - 1);
    ASSERT_THAT(offer(), IsEmpty()) << delay;
    pass(1);
  }
}

TEST_F(DeploymentTest, NewConfigurationAndDeleteDelayEndTheBackoff) {
  put("/web", "'cmd':'x','backoffSeconds':100");
  update(offer().at(0), v1::TASK_FAILED);
  EXPECT_EQ(get("/v2/queue")["queue"]
              .items()
              .at(0)["delay"]["timeLeftSeconds"]
              .number(),
            100);
  EXPECT_EQ(request("DELETE", "/v2/queue/web/delay").status, 204);
  update(offer().at(0), v1::TASK_FAILED);
  put("/web", "'cmd':'y'");
  EXPECT_THAT(offer(), SizeIs(1));
}

TEST_F(DeploymentTest, UpgradeThatAlsoScalesDownUsesTheNewCount) {
  put("/web", "'cmd':'v1','instances':4");
  converge();
  put("/web", "'cmd':'v2','instances':2");
  EXPECT_THAT(killed, SizeIs(2));
  converge();
  EXPECT_EQ(count_by(command_of), (counts{{"v2", 2}}));
}

TEST_F(DeploymentTest, UpgradeEndsWithRoomForOneMoreInstance) {
  agents = {{"a", 1}};
  put("/web", "'cmd':'v1','instances':2,'cpus':0.3");
  converge();
  auto id = put("/web", "'cmd':'v2'");
  converge();
  EXPECT_EQ(count_by(command_of), (counts{{"v2", 2}}));
  EXPECT_EQ(outcome_of(id), "SUCCEEDED");
}

TEST_F(DeploymentTest, UnhealthyVersionKillsNothingAndRollsBackWithoutRestart) {
  put("/web", "'cmd':'v1','instances':2,'healthChecks':[{}]");
  converge();
  auto serving = tasks.begin()->first;
  auto id = put("/web", "'cmd':'v2'");
  for (const auto& task : offer()) {
    update(task, v1::TASK_RUNNING);
    EXPECT_THAT(killed, IsEmpty());
    report_health(task, false);
  }
  EXPECT_THAT(killed, IsEmpty());
  EXPECT_THAT(to_json(get("/agora/explain/web")),
              HasSubstr("2 instances: unhealthy"));
  EXPECT_EQ(request("DELETE", "/v2/deployments/" + id).status, 200);
  converge();
  EXPECT_EQ(count_by(command_of), (counts{{"v1", 2}}));
  EXPECT_TRUE(tasks.contains(serving));
  EXPECT_EQ(outcome_of(id), "FAILED");
}

TEST_F(DeploymentTest, DeadlineRollsBackAcrossAFailover) {
  put("/web", "'cmd':'v1'");
  converge();
  request("PUT", "/v2/apps/web?rollbackAfter=30", "{'cpus':99}");
  fail_over();
  pass(29'999);
  EXPECT_EQ(get("/v2/apps/web")["app"]["cpus"].number(), 99);
  pass(1);
  EXPECT_EQ(get("/v2/apps/web")["app"]["cpus"].number(), 1);
  EXPECT_THAT(events, Contains("deployment_failed"));
}

TEST_F(DeploymentTest, ForcedCancelLeavesOldInstancesRunning) {
  put("/web", "'cmd':'v1','instances':2");
  converge();
  auto id = put("/web", "'cmd':'v2'");
  EXPECT_EQ(request("DELETE", "/v2/deployments/" + id + "?force=true").status,
            202);
  converge();
  EXPECT_EQ(count_by(command_of), (counts{{"v1", 2}}));
  put("/web", "'cmd':'v2'");
  converge();
  EXPECT_EQ(count_by(command_of), (counts{{"v2", 2}}));
}

TEST_F(DeploymentTest, ForcedGroupChangeFinishesWhatItCancels) {
  auto deploy = [&](const std::string& db, const std::string& web) {
    return request("PUT", "/v2/groups/g?force=true",
                   "{'apps':[{'id':'db'," + db
                     + "},{'id':'web','dependencies':['db'],'cmd':'" + web
                     + "'}]}")
      .body["deploymentId"]
      .text();
  };
  deploy("'cmd':'db1'", "web1");
  converge();
  auto stuck = deploy("'cmd':'db2','cpus':99", "web2");
  EXPECT_EQ(deploy("'cmd':'db2','cpus':99", "web2"), stuck);
  deploy("'cmd':'db2'", "web2");
  converge();
  EXPECT_EQ(count_by(command_of), (counts{{"db2", 1}, {"web2", 1}}));
}

TEST_F(DeploymentTest, RollbackSkipsAVersionThatNeverFinished) {
  put("/web", "'cmd':'v1'");
  converge();
  put("/web", "'cmd':'v2','cpus':99");
  request("DELETE", "/v2/deployments/" + put("/web", "'cmd':'v3'"));
  EXPECT_EQ(get("/v2/apps/web")["app"]["cmd"].text(), "v1");
}

TEST_F(DeploymentTest, RollbackKeepsAGroupThatOthersUse) {
  auto id = put("/g/web", "'cmd':'x'");
  request("POST", "/v2/groups", "{'id':'/g/sub'}");
  request("DELETE", "/v2/deployments/" + id);
  EXPECT_THAT(get("/v2/groups/g")["groups"].items(), SizeIs(1));
}

TEST_F(DeploymentTest, ReadinessGatesAnUpgrade) {
  put("/web", "'cmd':'v1'");
  converge();
  put("/web", "'cmd':'v2','readinessChecks':[{'portName':'default',"
              "'httpStatusCodesForReady':[204]}]");
  auto task = offer().at(0);
  for (const uint32_t code : {200, 204}) {
    EXPECT_THAT(killed, IsEmpty());
    update(task, v1::TASK_RUNNING, [code](auto& news) {
      news.mutable_check_status()->mutable_http()->set_status_code(code);
    });
  }
  EXPECT_THAT(killed, SizeIs(1));
}

TEST_F(DeploymentTest, DependenciesDeployInOrderAndResumeAtTheirStep) {
  request("POST", "/v2/groups", R"({'id':'/shop','groups':[
    {'id':'front','dependencies':['../back'],'apps':[{'id':'web','cmd':'web'}]},
    {'id':'back','apps':[{'id':'db','cmd':'db'},
                         {'id':'api','cmd':'api','dependencies':['db']}]}]})");
  for (const auto* next : {"db", "api", "web"}) {
    auto started = offer();
    ASSERT_THAT(started, SizeIs(1));
    EXPECT_EQ(command_of(tasks[started[0]]), next);
    fail_over();
    EXPECT_THAT(offer(), IsEmpty());
    update(started[0], v1::TASK_RUNNING);
  }
  EXPECT_THAT(get("/v2/deployments").items(), IsEmpty());
}

TEST_F(DeploymentTest, HealthSurvivesAFailoverAndIgnoresOlderResults) {
  put("/web", "'cmd':'x','healthChecks':[{}]");
  converge();
  fail_over();
  EXPECT_EQ(get("/v2/apps/web")["app"]["tasksHealthy"].number(), 1);
  update(tasks.begin()->first, v1::TASK_RUNNING, [](auto& news) {
    news.set_healthy(false);
    news.set_timestamp(news.timestamp() - 1);
  });
  EXPECT_EQ(get("/v2/apps/web")["app"]["tasksHealthy"].number(), 1);
}

TEST_F(DeploymentTest, KillIsSentAgainAfterAFailover) {
  put("/web", "'cmd':'x'");
  converge();
  put("/web", "'instances':0");
  killed.clear();
  fail_over();
  update(tasks.begin()->first, v1::TASK_RUNNING);
  EXPECT_THAT(killed, SizeIs(1));
}

TEST_F(DeploymentTest, UnreachableInstanceIsReplacedThenExpunged) {
  put("/web", "'cmd':'x','unreachableStrategy':{'inactiveAfterSeconds':10,"
              "'expungeAfterSeconds':60}");
  converge();
  auto lost = tasks.begin()->first;
  update(lost, v1::TASK_UNREACHABLE);
  pass(9'999);
  EXPECT_THAT(offer(), IsEmpty());
  pass(1);
  converge();
  EXPECT_THAT(get("/v2/tasks")["tasks"].items(), SizeIs(2));
  pass(50'000);
  EXPECT_THAT(get("/v2/tasks")["tasks"].items(), SizeIs(1));
  killed.clear();
  update(lost, v1::TASK_RUNNING);
  EXPECT_THAT(killed, Contains(lost));
}

TEST_F(DeploymentTest, DisabledUnreachableStrategyWaits) {
  put("/web", "'cmd':'x','unreachableStrategy':'disabled'");
  converge();
  update(tasks.begin()->first, v1::TASK_UNREACHABLE);
  pass(86'400'000);
  EXPECT_THAT(offer(), IsEmpty());
}

TEST_F(DeploymentTest, UnreachableInstanceThatNeverStartedIsAskedFor) {
  put("/web", "'cmd':'x','unreachableStrategy':'disabled'");
  auto task = offer().at(0);
  fail_over();
  update(task, v1::TASK_UNREACHABLE);
  pass(15'000);
  EXPECT_EQ(reconciliations, 1U);
  update(task, v1::TASK_RUNNING);
  update(task, v1::TASK_UNREACHABLE);
  pass(15'000);
  EXPECT_EQ(reconciliations, 1U);
}

TEST_F(DeploymentTest, KillSelectionChoosesTheVictim) {
  for (const std::string selection : {"OLDEST_FIRST", "YOUNGEST_FIRST"}) {
    put("/web", "'cmd':'x','instances':1,'killSelection':'" + selection + "'");
    converge();
    auto oldest = tasks.begin()->first;
    pass(1000);
    put("/web", "'instances':2");
    converge();
    put("/web", "'instances':1");
    EXPECT_EQ(killed.contains(oldest), selection == "OLDEST_FIRST");
  }
}

TEST_F(DeploymentTest, DeletionLeavesOnlyWhatARestoreNeeds) {
  for (int version = 0; version < 60; ++version)
    put("/shop/web", "'cmd':'v" + std::to_string(version) + "'");
  EXPECT_THAT(get("/v2/apps/shop/web/versions")["versions"].items(),
              SizeIs(50));
  update(offer().at(0), v1::TASK_FAILED);
  pass(5000);
  converge();
  EXPECT_EQ(request("DELETE", "/v2/groups/shop").status, 200);
  converge();
  EXPECT_THAT(tasks, IsEmpty());
  EXPECT_THAT(events, Contains("app_terminated_event"));
  for (const auto& entry : stored)
    EXPECT_THAT(entry.first, testing::AnyOf(testing::Not(HasSubstr("shop")),
                                            HasSubstr("/deleted/")));
}

TEST_F(DeploymentTest, RandomUpgradesStayWithinBothCapacities) {
  for (unsigned seed = 1; seed <= 200; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    std::mt19937 random{seed};
    auto count = 1 + random() % 8;
    auto lower = random() % 5;
    auto upper = random() % 5;
    auto least = (count * lower + 3) / 4;
    auto most = std::max(count + count * upper / 4, least + 1);
    put("/web", "'cmd':'old','cpus':0.1,'instances':" + std::to_string(count));
    converge();
    std::set<std::string> available;
    for (const auto& entry : tasks)
      available.insert(entry.first);
    auto id
      = put("/web", "'cmd':'new','upgradeStrategy':{'minimumHealthCapacity':"
                      + to_json(0.25 * static_cast<double>(lower))
                      + ",'maximumOverCapacity':"
                      + to_json(0.25 * static_cast<double>(upper)) + "}");
    for (int turn = 0; turn < 2000 && outcome_of(id) == "RUNNING"; ++turn) {
      pass(1'000);
      offer();
      std::erase_if(available, [&](const auto& task) {
        return killed.contains(task);
      });
      ASSERT_GE(available.size(), least);
      ASSERT_LE(tasks.size(), most);
      auto task = std::next(tasks.begin(),
                            static_cast<ptrdiff_t>(random() % tasks.size()))
                    ->first;
      if (!killed.contains(task))
        available.insert(task);
      update(task, killed.contains(task) ? v1::TASK_KILLED : v1::TASK_RUNNING);
    }
    ASSERT_EQ(count_by(command_of), (counts{{"new", count}}));
  }
}

} // namespace
} // namespace agora::service
