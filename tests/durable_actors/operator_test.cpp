// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/testing/test_framework.hpp"
#include "tools/agora-actors/service_routes.hpp"

#include <gmock/gmock.h>

namespace agora::simulation {
namespace {

using namespace std::chrono_literals;

test_cluster_options with_three_agents_and_a_spare() {
  test_cluster_options options;
  // Each has room for one member.
  options.agents.assign(4, "cpus:4;mem:1000;disk:10240;ports:[31000-32000]");
  return options;
}

/// The operator is real, and the test plays the members.
class ActorsOperatorTest : public testing::Test {
public:
  ActorsOperatorTest() {
    cluster.script([this](const launched_task& task) {
      const std::map<std::string, std::string> variables{
        task.process.environment.begin(), task.process.environment.end()};
      if (variables.contains("ACTORS_SHARD"))
        logs_at_start.push_back(
          variables.contains("ACTORS_LOGS") ? variables.at("ACTORS_LOGS") : "");
      return task_behavior::hangs();
    });
    api.script_requests([this](const durable::outgoing_request&) {
      auto members = to_json_array(voters, [](int number) {
        return json_object{
          {"instance", number}, {"votes", true}, {"is_connected", true}};
      });
      return durable::json_response(
        200, json_object{{"log", log}, {"leads_in", 1}, {"members", members}});
    });
  }

  int deploy(json_value body = {}) {
    body.set("program", json_object{{"path", "/bank"}}).set("size", 512);
    auto status = api.request("PUT", "/services/bank", to_json(body)).status;
    cluster.run_for(1min);
    return status;
  }

  json_value member(size_t number) {
    return api.get("/services/bank")["shards"]
      .items()
      .at(0)["members"]
      .items()
      .at(number);
  }

  std::vector<int> voters{0, 1, 2};
  std::string log = "first";
  std::vector<std::string> logs_at_start;
  test_cluster cluster{with_three_agents_and_a_spare()};
  test_framework api{cluster, actors_operator::operator_framework()};
};

TEST_F(ActorsOperatorTest, FoundsOnceAndOnlyWhenAllMembersVote) {
  voters = {0, 1};
  ASSERT_EQ(deploy(), 200);
  EXPECT_THAT(logs_at_start, testing::ElementsAre("", "", ""));
  voters = {0, 1, 2};
  cluster.run_for(1min);
  EXPECT_EQ(api.get("/services/bank")["state"].text(), "ready");
  logs_at_start.clear();
  log = "second";
  cluster.crash_framework(*api.active());
  ASSERT_EQ(deploy(json_object{{"mem", 700}}), 200);
  EXPECT_THAT(logs_at_start, testing::ElementsAre("first", "first", "first"));
}

TEST_F(ActorsOperatorTest, ServiceWithHalfARestoreDoesNotServe) {
  ASSERT_EQ(deploy(json_object{{"restore", true}}), 200);
  EXPECT_EQ(deploy(), 409);
  EXPECT_THAT(logs_at_start, testing::Each(""));
  EXPECT_EQ(api.request("POST", "/restored/bank").status, 200);
  EXPECT_EQ(deploy(), 200);
  EXPECT_EQ(logs_at_start.back(), "first");
  EXPECT_EQ(deploy(json_object{{"restore", true}}), 409);
}

TEST_F(ActorsOperatorTest, RestoreIntoALogThatIsGoneDoesNotServe) {
  ASSERT_EQ(deploy(json_object{{"restore", true}}), 200);
  log = "founded again";
  cluster.run_for(1min);
  EXPECT_NE(api.get("/services/bank")["refusal"].text(), "");
  EXPECT_EQ(api.request("POST", "/restored/bank").status, 409);
  cluster.run_for(1min);
  EXPECT_THAT(logs_at_start, testing::Each(""));
}

TEST_F(ActorsOperatorTest, RefusesSettingsThatWouldLoseData) {
  ASSERT_EQ(deploy(), 200);
  for (const auto& change :
       {json_object{{"shards", 2}}, json_object{{"members", 1}},
        json_object{{"members", 2}}, json_object{{"mem", 100}},
        json_object{{"shards", "1"}}})
    EXPECT_EQ(deploy(change), 400) << to_json(change);
  EXPECT_EQ(
    api.request("PUT", "/services/My_Bank", R"({"program": {"path": "/b"}})")
      .status,
    409);
}

TEST_F(ActorsOperatorTest, ReplacesADeadMemberOnlyWhileTheOthersVote) {
  ASSERT_EQ(deploy(json_object{{"replaceAfterSeconds", 120}}), 200);
  auto dead = member(2);
  cluster.power_off_agent(std::stoul(dead["host"].text().substr(5)));
  voters = {0};
  cluster.run_for(10min);
  EXPECT_EQ(member(2)["host"].text(), dead["host"].text());
  voters = {0, 1};
  cluster.run_for(1min);
  EXPECT_NE(member(2)["host"].text(), dead["host"].text());
  EXPECT_EQ(logs_at_start.back(), "first");
}

} // namespace
} // namespace agora::simulation
