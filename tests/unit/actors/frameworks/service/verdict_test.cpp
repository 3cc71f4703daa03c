// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/frameworks/service/service_fixture.hpp"

namespace agora::service {
namespace {

/// /web has served on port 8080. The test plays its agent and its balancers.
class VerdictTest : public ServiceTest {
protected:
  VerdictTest() {
    agents_list_ports = false;
    release("v1", 8080);
    run_for(5'000);
  }

  /// @param more Further keys, each after a comma.
  answer release(const std::string& command, int port,
                 const std::string& more = "",
                 const std::string& query = "force=true") {
    auto got = request(
      "PUT", "/v2/apps/web?partialUpdate=false&" + query,
      fmt::format("{{'image': 'web', 'cmd': '{}', 'port': {}, 'cpus': 0.1{}}}",
                  command, port, more));
    if (got.status / 100 == 2)
      deployment = got.body["deploymentId"].text();
    return got;
  }

  void answer_usage(const v1::ReadUsage& asked) {
    v1::scheduler::Event event;
    for (const auto& id : asked.task_ids()) {
      if (!tasks.contains(id.value()))
        continue;
      auto& task = *event.mutable_usage()->add_tasks();
      *task.mutable_task_id() = id;
      auto command = command_of(tasks.at(id.value()));
      if (command == unlisted_command)
        continue;
      task.mutable_listeners()->add_loopback_ports(loopback_port);
      if (auto known = ports.find(command); known != ports.end())
        task.mutable_listeners()->add_ports(known->second);
    }
    handle(event);
  }

  void report(const std::string& name, const std::set<std::string>& reached) {
    catalog::Report said;
    said.set_probes(true);
    said.mutable_findings();
    auto& output = *said.add_outputs();
    output.set_kind("haproxy");
    output.set_measures(true);
    output.set_epoch("");
    output.set_sequence(UINT32_MAX);
    for (const auto& [id, task] : tasks) {
      auto instance = parse_task_id(id).instance;
      said.add_drained(instance);
      auto& reach = *said.add_reaches();
      reach.set_instance(instance);
      reach.set_answers(reached.contains(command_of(task)));
      reach.set_is_down(!reach.answers());
      if (auto failure = page_failures.find(command_of(task));
          failure != page_failures.end())
        reach.set_page_failure(failure->second);
    }
    ASSERT_FALSE(machine->commands().report_balancer(name, said));
  }

  void run_for(timestamp length) {
    constexpr timestamp step = 250;
    for (auto end = now + length; now < end; pass(step)) {
      for (const auto& task : offer())
        update(task, v1::TASK_RUNNING, [this](v1::TaskStatus& news) {
          if (!digest.empty())
            news.set_image_digest(digest);
        });
      for (const auto& call : std::exchange(all_calls, {}))
        if (call.read_usage().with_listeners())
          answer_usage(call.read_usage());
      for (const auto& [name, reached] : balancers)
        report(name, reached);
      while (!killed.empty())
        update(std::string{*killed.begin()}, v1::TASK_KILLED);
    }
  }

  void count_requests(int requests, int errors) {
    auto config = machine->view().context.table.target_of("/web")->config();
    request("PUT", "/agora/balancers/counter",
            fmt::format("{{'findings': {{}}, 'traffic': [{{'output': 'nginx', "
                        "'until_ms': {}, 'duration_ms': 1000, 'items': [{{'id':"
                        " '/web', 'config': {}, 'requests': {}, 'errors': {}}}]"
                        "}}]}}",
                        now, config, requests, errors));
  }

  json_value verdict_now() {
    return get("/agora/deployments/" + deployment)["verdict"];
  }

  std::string state() {
    return verdict_now()["state"].text();
  }

  json_value health_now() {
    return get("/agora/health/web")["services"].items().at(0)["health"];
  }

  /// By task: its pinned digest, or how it is to resolve the tag.
  counts pins() const {
    return count_by([](const v1::TaskInfo& task) -> std::string {
      const auto& pin = task.container().image_pin();
      if (!task.container().has_image_pin())
        return "none";
      if (pin.has_digest())
        return pin.digest();
      return pin.must_pull() ? "pull" : "resolve";
    });
  }

  const std::string with_domain = ", 'domains': ['web.example']";
  const std::string first_digest = "sha256:" + std::string(64, '1');
  const std::string second_digest = "sha256:" + std::string(64, '2');
  /// By command: the port that it listens on.
  std::map<std::string, uint32_t> ports{{"v1", 8080}};
  uint32_t loopback_port = 1;
  /// The command whose agent lists no ports.
  std::string unlisted_command;
  /// By name: the commands whose instances it reaches.
  std::map<std::string, std::set<std::string>> balancers;
  /// By command: the status with which it fails GET /.
  std::map<std::string, uint32_t> page_failures;
  /// What agents report, if anything.
  std::string digest;
  std::string deployment;
};

TEST_F(VerdictTest, AVersionThatOnlyABalancerHasSeenAnswerIsKept) {
  balancers = {{"one", {"v1", "v2"}}};
  release("v1", 8080, with_domain);
  run_for(10'000);
  // Its agent's last list is from before it listened.
  release("v2", 8080, with_domain);
  run_for(10'000);
  ASSERT_EQ(state(), "SUCCEEDED");
  release("v3", 8080, with_domain);
  run_for(20'000);
  EXPECT_EQ(count_by(command_of), (counts{{"v2", 1}, {"v3", 1}}));
}

TEST_F(VerdictTest, AFailingPageKeepsTheOldVersionUnlessThatFailsAlike) {
  balancers = {{"one", {"v1", "v2"}}};
  ports["v2"] = 8080;
  page_failures = {{"v2", 500}};
  release("v1", 8080, with_domain);
  run_for(10'000);
  release("v2", 8080, with_domain);
  run_for(30'000);
  EXPECT_EQ(state(), "PENDING");
  page_failures["v1"] = 503;
  run_for(20'000);
  EXPECT_EQ(state(), "FAILED");
  EXPECT_THAT(
    verdict_now()["message"].text(),
    testing::MatchesRegex("/web answers GET / with 500.*still serves."));
  EXPECT_EQ(count_by(command_of), (counts{{"v1", 1}, {"v2", 1}}));
  page_failures["v1"] = 500;
  run_for(10'000);
  EXPECT_EQ(state(), "SUCCEEDED");
  EXPECT_EQ(count_by(command_of), (counts{{"v2", 1}}));
}

TEST_F(VerdictTest, AFailingPageFailsAFirstDeploymentButNotTheHealth) {
  request("DELETE", "/v2/apps/web");
  run_for(1'000);
  balancers = {{"one", {"v1"}}};
  page_failures = {{"v1", 0}};
  release("v1", 8080, with_domain);
  run_for(50'000);
  EXPECT_EQ(state(), "FAILED");
  EXPECT_THAT(verdict_now()["message"].text(),
              testing::HasSubstr("does not answer GET /"));
  EXPECT_EQ(health_now()["state"].text(), "fine");
}

TEST_F(VerdictTest, AFailingPageFailsLaterWaitsButNoLaterProjectRelease) {
  auto state_of_new_wait = [this] {
    auto health = get("/agora/health/web");
    return health["services"].items().at(0)["verdict"]["state"].text();
  };
  request("DELETE", "/v2/apps/web");
  run_for(1'000);
  balancers = {{"one", {"v1"}}};
  page_failures = {{"v1", 500}};
  release("v1", 8080, with_domain);
  auto fails_new_release = [this] {
    const auto& context = machine->view().context;
    return machine->commands()
      .releases()
      .judge(*context.table.find("/web"), context.now)
      .has_failed;
  };
  run_for(50'000);
  EXPECT_EQ(state_of_new_wait(), "FAILED");
  EXPECT_TRUE(fails_new_release());
  run_for(900'000);
  EXPECT_EQ(state_of_new_wait(), "FAILED");
  EXPECT_FALSE(fails_new_release());
}

TEST_F(VerdictTest, AFullStateTakesKillsAndSitesThatOnlyDelete) {
  auto apply = [this](const std::string& object) {
    return request("POST", "/agora/site",
                   fmt::format("{{'tenant': '{}', 'objects': [{}]}}",
                               machine->view().context.table.scope.path,
                               object))
      .status;
  };
  machine->commits().budget().set_masters_limits(R"({"keys": 1})");
  EXPECT_EQ(release("v2", 8080).status, 507);
  EXPECT_EQ(request("POST", "/v2/tasks/delete", "{'ids': []}").status, 200);
  EXPECT_EQ(apply("{'kind': 'app', 'id': '/new', 'fields': {'cmd': 'a'}}"),
            507);
  EXPECT_EQ(apply("{'kind': 'app', 'id': '/web', 'delete': true}"), 200);
}

TEST_F(VerdictTest, WrongPortFailsAndKeepsTheOldVersionThroughAFailover) {
  EXPECT_EQ(state(), "SUCCEEDED");
  ports["v2"] = 8080;
  release("v2", 80);
  run_for(2'000);
  fail_over();
  for (const auto& entry : std::map{tasks})
    update(entry.first, v1::TASK_RUNNING);
  run_for(5'000);
  EXPECT_EQ(state(), "FAILED");
  EXPECT_EQ(verdict_now()["message"].text(),
            "/web does not answer on port 80; it listens on 8080. The old "
            "version still serves.");
  EXPECT_EQ(count_by(command_of), (counts{{"v1", 1}, {"v2", 1}}));
  EXPECT_EQ(health_now()["state"].text(), "deploying");
}

TEST_F(VerdictTest, RequestsBeforeASlowStarterListensAreNotItsErrors) {
  request("DELETE", "/v2/apps/web");
  run_for(1'000);
  release("slow", 8080);
  run_for(15'000);
  count_requests(40, 40);
  ports["slow"] = 8080;
  run_for(3'000);
  EXPECT_EQ(state(), "SUCCEEDED");
  run_for(3'000);
  count_requests(40, 40);
  EXPECT_EQ(state(), "FAILED");
}

TEST_F(VerdictTest, PortOfWhichNothingIsKnownHoldsNoUpgrade) {
  unlisted_command = "mute1";
  release("mute1", 8080);
  run_for(5'000);
  release("mute2", 8080);
  run_for(5'000);
  EXPECT_EQ(outcome_of(deployment), "SUCCEEDED");
}

TEST_F(VerdictTest, OnlyACorrectionReplacesAFailedReleaseAndOnlyIfAsked) {
  ports["v2"] = ports["v3"] = 8080;
  release("v2", 80);
  run_for(1'000);
  EXPECT_EQ(release("v3", 8080, "", "replaceFailed=true").status, 409);
  run_for(6'000);
  EXPECT_EQ(release("v3", 8080, "", "").status, 409);
  EXPECT_EQ(release("v2", 80, ", 'instances': 2", "replaceFailed=true").status,
            409);
  EXPECT_EQ(release("v3", 8080, "", "replaceFailed=true").status, 200);
  run_for(5'000);
  EXPECT_EQ(state(), "SUCCEEDED");
  EXPECT_EQ(count_by(command_of), (counts{{"v3", 1}}));
}

TEST_F(VerdictTest, SlowStarterHasFiveMinutes) {
  release("v2", 8080);
  run_for(290'000);
  EXPECT_EQ(state(), "PENDING");
  run_for(15'000);
  EXPECT_EQ(state(), "FAILED");
  ports["v2"] = 8080;
  run_for(6'000);
  EXPECT_EQ(state(), "SUCCEEDED");
}

TEST_F(VerdictTest, LoopbackOfItsOwnNetworkIsNoAnswer) {
  loopback_port = 8080;
  ports["v2"] = 9000;
  release("v2", 8080);
  run_for(50'000);
  EXPECT_EQ(state(), "FAILED");
  EXPECT_THAT(verdict_now()["message"].text(),
              testing::HasSubstr("only on loopback"));
}

TEST_F(VerdictTest, PortThatNeverAnsweredHoldsNoUpgrade) {
  request("DELETE", "/v2/apps/web");
  run_for(1'000);
  release("mute1", 8080);
  run_for(5'000);
  release("mute2", 8080);
  run_for(5'000);
  EXPECT_EQ(outcome_of(deployment), "SUCCEEDED");
  EXPECT_EQ(state(), "PENDING");
  run_for(45'000);
  EXPECT_EQ(health_now()["state"].text(), "failing");
}

TEST_F(VerdictTest, InstanceWithoutAListGetsTheBenefitOfTheDoubt) {
  unlisted_command = "v2";
  release("v2", 8080);
  run_for(5'000);
  EXPECT_EQ(state(), "SUCCEEDED");
}

TEST_F(VerdictTest, EachLiveBalancerMustReachTheNewVersion) {
  ports["v2"] = ports["v3"] = 8080;
  balancers = {{"a", {"v1", "v2", "v3"}}, {"b", {"v1", "v2"}}};
  release("v2", 8080, with_domain);
  run_for(5'000);
  release("v3", 8080, with_domain);
  run_for(10'000);
  EXPECT_THAT(verdict_now()["message"].text(),
              testing::HasSubstr("to balancer b"));
  EXPECT_EQ(count_by(command_of), (counts{{"v2", 1}, {"v3", 1}}));
  balancers.erase("b");
  run_for(60'000);
  EXPECT_EQ(state(), "SUCCEEDED");
}

TEST_F(VerdictTest, BalancerThatReachesNothingBlocksNoReleaseButFailsIt) {
  ports["v2"] = ports["v3"] = 8080;
  balancers = {{"a", {"v1", "v2", "v3"}}, {"b", {}}};
  release("v2", 8080, with_domain);
  run_for(5'000);
  release("v3", 8080, with_domain);
  run_for(50'000);
  EXPECT_EQ(count_by(command_of), (counts{{"v3", 1}}));
  EXPECT_EQ(state(), "FAILED");
  EXPECT_EQ(health_now()["state"].text(), "failing");
  balancers.clear();
  run_for(60'000);
  EXPECT_EQ(health_now()["state"].text(), "unknown");
}

TEST_F(VerdictTest, FailedRequestsOutlastASilenceAndEndWithSuccesses) {
  count_requests(4, 4);
  EXPECT_EQ(health_now()["state"].text(), "fine");
  run_for(1'000);
  count_requests(38, 38);
  EXPECT_EQ(health_now()["reason"].text(),
            "all 42 requests of the last minute failed");
  run_for(120'000);
  EXPECT_EQ(health_now()["state"].text(), "failing");
  count_requests(1, 0);
  EXPECT_EQ(health_now()["state"].text(), "fine");
  run_for(1'000);
  count_requests(100, 49);
  EXPECT_EQ(health_now()["state"].text(), "fine");
}

TEST_F(VerdictTest, IgnoredPartFailsTheVerdictAndNeverCostsADomain) {
  const std::string typo = ", 'domain': ['web.example']";
  EXPECT_EQ(release("v1", 8080, typo, "strict=true").status, 422);
  EXPECT_EQ(release("v1", 8080, typo).status, 200);
  EXPECT_EQ(verdict_now()["code"].text(), "ignored_key");
  release("v1", 8080, with_domain);
  EXPECT_EQ(release("v1", 8080, typo).status, 422);
  EXPECT_EQ(release("v1", 8080, ", 'domains': ['a b/c']").status, 422);
  EXPECT_EQ(release("v1", 8080).status, 200);
}

TEST_F(VerdictTest, DigestHoldsForEditsRestartsAndRollbacksUntilAPull) {
  ports["v2"] = ports["v3"] = 8080;
  digest = first_digest;
  release("v2", 8080);
  run_for(5'000);
  EXPECT_EQ(pins(), (counts{{"resolve", 1}}));
  digest.clear();
  auto edit = release("v3", 8080);
  EXPECT_EQ(field_value(edit.raw.headers, "Agora-Warning-Codes"),
            "digest_kept");
  run_for(5'000);
  request("POST", "/v2/apps/web/restart");
  run_for(5'000);
  EXPECT_EQ(pins(), (counts{{first_digest, 1}}));
  digest = second_digest;
  release("v3", 8080, "", "pull=true");
  run_for(5'000);
  EXPECT_EQ(pins(), (counts{{"pull", 1}}));
  digest.clear();
  release("v3", 8080, ", 'instances': 2");
  run_for(5'000);
  EXPECT_EQ(pins(), (counts{{"pull", 1}, {second_digest, 1}}));
  request("PUT", "/v2/apps/web",
          "{'version': '" + edit.body["version"].text() + "'}");
  run_for(5'000);
  EXPECT_EQ(pins(), (counts{{first_digest, 1}}));
}

TEST_F(VerdictTest, InstanceThatFoundAnotherDigestIsReplaced) {
  ports["v2"] = 8080;
  release("v2", 8080, ", 'instances': 2");
  auto launched = offer();
  ASSERT_EQ(launched.size(), 2U);
  for (const auto& found : {first_digest, second_digest}) {
    update(launched.back(), v1::TASK_RUNNING, [&](v1::TaskStatus& news) {
      news.set_image_digest(found);
    });
    launched.pop_back();
  }
  run_for(10'000);
  EXPECT_EQ(pins(), (counts{{"resolve", 1}, {first_digest, 1}}));
}

} // namespace
} // namespace agora::service
