// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/integration/services/services_fixture.hpp"

namespace agora {
namespace {

/// Four instances in the middle of a rolling upgrade: each new one becomes
/// healthy only when the test lets it.
class UpgradeFailoverTest : public ServicesTest {
protected:
  void SetUp() override {
    ServicesTest::SetUp();
    start_scheduler(1);
    ASSERT_EQ(deploy(version("true")).code, 0);
    old_ = tasks_of("/web");
    ASSERT_EQ(
      deploy(version("test -f " + file("open") + " || mkdir " + file("first")
                     + " && touch passed || test -f passed"),
             {})
        .code,
      0);
    ASSERT_TRUE(eventually([&] {
      return old_left() == 3 && tasks_of("/web").size() == 5;
    }));
  }

  static std::string version(const std::string& check) {
    return app("web", "exec sleep 600") + R"(instances: 4
upgradeStrategy: {minimumHealthCapacity: 1, maximumOverCapacity: 0}
healthChecks:
  - {protocol: COMMAND, delaySeconds: 0, intervalSeconds: 0.05, command: ')"
           + check + "'}";
  }

  size_t old_left() const {
    return std::ranges::count_if(tasks_of("/web", 1), [&](const auto& id) {
      return old_.contains(id);
    });
  }

  void expect_upgrade_ends() {
    EXPECT_TRUE(reaches("/web", "tasksHealthy", 4, 1));
    EXPECT_TRUE(eventually([&] {
      return old_left() == 3;
    }));
    touch("open");
    EXPECT_TRUE(eventually([&] {
      return to_json(get("/v2/deployments", 1)) == "[]";
    }));
    EXPECT_EQ(old_left(), 0u);
    EXPECT_TRUE(reaches("/web", "tasksHealthy", 4, 1));
    auto running = parse_json(
      agora({"tasks", "--state", "running", "--output", "json"}).out);
    EXPECT_EQ((*running)["tasks"].items().size(), 4u);
  }

  std::array<reserved_address, 2> follower_addresses;
  std::array<std::unique_ptr<child_process>, 2> followers;

private:
  std::set<std::string> old_;
};

TEST_F(UpgradeFailoverTest, SurvivesKillOfTheActiveScheduler) {
  schedulers[0]->signal(SIGKILL);
  expect_upgrade_ends();
}

TEST_F(UpgradeFailoverTest, SurvivesKillOfTheLeadingMaster) {
  take_bootstrap_away();
  for (size_t i = 0; i < followers.size(); ++i) {
    auto id = std::to_string(i + 2);
    auto address = follower_addresses.at(i).text();
    followers.at(i)
      = launch_node({"master", file("master-" + id), address, {"--id", id}});
    ASSERT_TRUE(logs("master-" + id, "master up"));
    ASSERT_EQ(agora({"masters", "add", id.append("=").append(address)}).code,
              0);
  }
  // A new master is a learner at first, and two voters cannot lose one.
  ASSERT_TRUE(eventually([&] {
    auto list = agora({"masters", "--output", "json"});
    auto parsed = parse_json(list.out);
    auto text = parsed ? to_json(*parsed) : "";
    return list.code == 0 && text.find(R"("learner":true)") == std::string::npos
           && text.find(R"("changing":true)") == std::string::npos;
  }));
  ASSERT_TRUE(reaches("/web", "tasksHealthy", 4, 1));
  kill_master();
  ASSERT_EQ(agora({"--master", follower_addresses[0].text(), "status"}).code,
            0);
  start_master();
  expect_upgrade_ends();
}

TEST_F(UpgradeFailoverTest, SurvivesKillOfTheAgents) {
  for (const auto* name : {"one", "two"}) {
    kill_agent(name);
    start_agent_with_ports(name);
  }
  expect_upgrade_ends();
}

TEST_F(ServicesTest, SignalLeavesAppsRunning) {
  ASSERT_EQ(deploy(app("web", "exec sleep 600")).code, 0);
  auto tasks = tasks_of("/web");
  schedulers[0]->signal(SIGTERM);
  EXPECT_EQ(schedulers[0]->wait(), 0);
  start_scheduler(1);
  EXPECT_EQ(tasks_of("/web", 1), tasks);
}

TEST_F(ServicesTest, FrozenSchedulerIsReplacedAndThenStandsBy) {
  start_scheduler(1);
  schedulers[0]->signal(SIGSTOP);
  EXPECT_TRUE(eventually([&] {
    return get("/metrics", 1)["gauges"]["agora_services_active"]["value"]
             .number()
           == 1;
  }));
  schedulers[0]->signal(SIGCONT);
  EXPECT_TRUE(eventually([&] {
    return "http://" + get("/v2/leader", 0)["leader"].text() == url(1);
  }));
}

TEST_F(ServicesTest, StandbyProxiesAndEventStreamsFollowTheLeader) {
  start_scheduler(1);
  auto events = start_agora({"--services", url(1), "events", "-f"});
  ASSERT_TRUE(events->wait_for_output("event_stream_attached"));
  EXPECT_EQ(
    deploy(app("first", "exec sleep 600"), {"--wait", "--services", url(1)})
      .code,
    0);
  EXPECT_TRUE(events->wait_for_output("first.instance"));
  EXPECT_EQ(
    http_exchange({"DELETE", url(0) + "/v2/leader", {}, {}, {}}, {})->status,
    200);
  EXPECT_TRUE(eventually([&] {
    return get("/metrics", 1)["gauges"]["agora_services_event_streams"]["value"]
             .number()
           == 1;
  }));
  EXPECT_EQ(deploy(app("second", "exec sleep 600")).code, 0);
  EXPECT_TRUE(events->wait_for_output("second.instance"));
}

} // namespace
} // namespace agora
