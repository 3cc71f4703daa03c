// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/resources/named_volumes.hpp"
#include "tests/unit/actors/frameworks/service/service_fixture.hpp"

namespace agora::service {

namespace {

class DockerRulesTest : public ServiceTest {
protected:
  std::string ruled(const std::string& rules) const {
    return with_image + ",'portDefinitions':[],'dockerRules':" + rules;
  }

  void exit_with(int code) {
    ASSERT_EQ(tasks.size(), 1U);
    update(std::string{tasks.begin()->first},
           code == 0 ? v1::TASK_FINISHED : v1::TASK_FAILED, [code](auto& news) {
             news.mutable_cause()->set_step(v1::TaskCause::COMMAND);
             news.mutable_cause()->set_exit_code(code);
           });
    pass(10'000);
    converge();
  }

  json_value health() {
    return get("/agora/health/web")["services"].items().at(0);
  }

  /// An app with a bind of configuration, whose volume is on the agent a.
  void release_bound(const std::string& version) {
    put("/web", "'dockerRules':{'rollsUntilWritten':true},'args':['" + version
                  + "'],'container':{'docker':{'image':'web'},'volumes':[{'"
                    "shared':'/conf',"
                    "'containerPath':'/conf','copy':'files'}]}");
  }

  std::string start_bound() {
    offered_role = default_volume_role;
    *agents[0].more.Add() = plan_named_volume(offered_role, "/conf", {},
                                              scalar_amount::of_milli(1000))
                              .back()
                              .create()
                              .volumes(0);
    release_bound("1");
    converge();
    auto task = tasks.empty() ? "" : tasks.begin()->first;
    report_volume(task, true);
    pass(1000);
    return task;
  }

  void report_volume(const std::string& task, bool is_unwritten) {
    v1::scheduler::Event event;
    auto& used = *event.mutable_usage()->add_tasks();
    used.mutable_task_id()->set_value(task);
    used.set_is_unwritten(is_unwritten);
    handle(event);
  }

  void report_written(const std::string& task, bool is_retained = false) {
    v1::scheduler::Event event;
    auto& used = *event.mutable_usage()->add_tasks();
    used.mutable_task_id()->set_value(task);
    used.add_unkept_paths("/data");
    used.set_retains_unkept(is_retained);
    handle(event);
  }

  /// @returns its task.
  std::string start_plain_image() {
    put("/web", with_image + ",'portDefinitions':[]");
    converge();
    return tasks.begin()->first;
  }
};

TEST_F(DockerRulesTest, AReleaseThatWouldDiscardDataNeedsConsent) {
  auto task = start_plain_image();
  report_written(task);
  auto refused = request("PATCH", "/v2/apps/web?force=true", "{'mem':64}");
  EXPECT_EQ(refused.status, 422);
  EXPECT_THAT(to_json(refused.body), testing::HasSubstr("written to /data"));
  EXPECT_EQ(request("POST", "/v2/apps/web/restart").status, 422);
  EXPECT_EQ(request("PATCH", "/v2/apps/web", "{'instances':2}").status, 200);
  converge();
  put("/web", "'discardVolumes':true");
  converge();
  EXPECT_TRUE(tasks.contains(task));
  EXPECT_EQ(request("POST", "/v2/apps/web/restart").status, 200);
  converge();
  EXPECT_FALSE(tasks.contains(task));
}

TEST_F(DockerRulesTest, RetainedDataAllowsOnlyAReleaseThatGetsIt) {
  report_written(start_plain_image(), true);
  EXPECT_EQ(request("PATCH", "/v2/apps/web", "{'mem':64,'instances':2}").status,
            422);
  EXPECT_EQ(request("PATCH", "/v2/apps/web", "{'mem':64}").status, 200);
}

TEST_F(DockerRulesTest, AProjectNeedsConsentToTakeTheRulesOverItsData) {
  report_written(start_plain_image());
  auto refused
    = request("PATCH", "/v2/apps/web",
              "{'dockerRules':true,'labels':{'compose.project':'shop'}}");
  EXPECT_THAT(to_json(refused.body), testing::HasSubstr("written to /data"));
}

TEST_F(DockerRulesTest, ASuccessStaysEndedThroughAFailoverAndARelease) {
  put("/web", ruled("{'restart':'on-failure'}"));
  converge();
  exit_with(1);
  exit_with(0);
  fail_over();
  EXPECT_TRUE(offer().empty());
  EXPECT_EQ(health()["verdict"]["state"].text(), "SUCCEEDED");
  auto release = put("/web", "'args':['again']");
  EXPECT_EQ(offer().size(), 1U);
  exit_with(0);
  EXPECT_TRUE(tasks.empty());
  EXPECT_EQ(outcome_of(release), "SUCCEEDED");
}

TEST_F(DockerRulesTest, AFailureThatIsNotRestartedFailsTheVerdict) {
  put("/web", ruled("{'restart':'on-failure','maxRestarts':1}"));
  converge();
  exit_with(1);
  exit_with(1);
  EXPECT_TRUE(tasks.empty());
  EXPECT_EQ(health()["verdict"]["state"].text(), "FAILED");
  EXPECT_THAT(explanation_of("/web"), testing::HasSubstr("restart policy"));
  put("/web", "'instances':0");
  put("/web", "'instances':1");
  EXPECT_EQ(offer().size(), 1U);
}

TEST_F(DockerRulesTest, ACrashedContainerReturnsToItsAgentWithItsName) {
  put("/web", ruled("true"));
  converge();
  std::set<std::string> seen;
  for (int i = 0; i < 4; ++i) {
    exit_with(i % 2);
    const auto& task = tasks.begin()->second;
    seen.insert(task.agent_id().value()
                + task.container().docker_rules().name());
  }
  EXPECT_EQ(seen.size(), 1U);
}

TEST_F(DockerRulesTest, AfterStartWaitsForTheProcessAndNotItsHealth) {
  put("/db",
      ruled("true,'healthChecks':[{'protocol':'COMMAND','command':'x'}]"));
  put("/web", ruled("{'afterStart':['/db']}"));
  auto first = offer();
  ASSERT_EQ(first.size(), 1U);
  update(first[0], v1::TASK_RUNNING);
  pass(200);
  EXPECT_EQ(offer().size(), 1U);
}

TEST_F(DockerRulesTest, OnlyAFreshAnswerLetsAReleaseStartFirst) {
  auto old = start_bound();
  release_bound("2");
  EXPECT_TRUE(offer().empty());
  report_volume(old, true);
  EXPECT_EQ(offer().size(), 1U);
  EXPECT_TRUE(killed.empty());
}

TEST_F(DockerRulesTest, AWriteJustBeforeAReleaseMakesItStopFirst) {
  auto old = start_bound();
  release_bound("2");
  report_volume(old, false);
  EXPECT_TRUE(offer().empty());
  auto pull = std::ranges::find_if(all_calls, [](const auto& call) {
    return call.has_pull_image();
  });
  ASSERT_NE(pull, all_calls.end());
  v1::scheduler::Event event;
  auto& pulled = *event.mutable_image_pull();
  *pulled.mutable_task_id() = pull->pull_image().task_id();
  pulled.set_request(pull->pull_image().request());
  pulled.set_state(v1::ImagePull::PULLED);
  handle(event);
  EXPECT_TRUE(killed.contains(old));
}

TEST_F(DockerRulesTest, UnwrittenConfigurationOutlivesItsAgentAsAReadOnlyCopy) {
  auto old = start_bound();
  fail_over();
  agents.erase(agents.begin());
  update(old, v1::TASK_UNREACHABLE);
  auto next = offer();
  ASSERT_EQ(next.size(), 1U);
  const auto& mount = tasks.at(next[0]).container().volumes(0);
  EXPECT_EQ(mount.host_path(), "files");
  EXPECT_EQ(mount.mode(), v1::Volume::RO);
}

TEST_F(DockerRulesTest, AWrittenBindWaitsForItsAgent) {
  auto old = start_bound();
  report_volume(old, false);
  agents.erase(agents.begin());
  update(old, v1::TASK_UNREACHABLE);
  for (int i = 0; i < 5; ++i) {
    pass(5000);
    EXPECT_TRUE(offer().empty());
  }
}

} // namespace

} // namespace agora::service
