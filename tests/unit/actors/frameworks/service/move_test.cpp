// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/frameworks/service/service_fixture.hpp"

#include <fstream>
#include <sstream>

namespace agora::service {
namespace {

class InstanceMoveTest : public ServiceTest {
protected:
  /// Runs three instances on agent a, and then adds b and c.
  void crowd(const std::string& fields = "") {
    agents = {{"a"}};
    put("/web", "'cmd':'web','instances':3" + fields);
    converge();
    agents = {{"a"}, {"b"}, {"c"}};
    moved = tasks.begin()->first;
  }

  int move_to(const std::string& target) {
    return request("POST", "/agora/moves/web",
                   "{'instance':'" + parse_task_id(moved).instance
                     + "','agentId':'" + target + "'}")
      .status;
  }

  std::string last(const char* key) {
    return get("/agora/moves")["services"].items().at(0)["move"][key].text();
  }

  std::string moved;
};

TEST_F(InstanceMoveTest, StopsTheInstanceOnceItsSuccessorWorks) {
  crowd();
  EXPECT_EQ(move_to("a"), 409);
  EXPECT_EQ(move_to(""), 422);
  EXPECT_EQ(move_to("c"), 200);
  EXPECT_EQ(move_to("c"), 200);
  EXPECT_EQ(move_to("b"), 409);
  report_health(offer().at(0), true);
  EXPECT_TRUE(killed.empty());
  EXPECT_THAT(explanation_of("/web"), testing::HasSubstr("moving to agent c"));
  converge();
  EXPECT_FALSE(tasks.contains(moved));
  EXPECT_EQ(count_by(host_of), (counts{{"a", 2}, {"c", 1}}));
  EXPECT_EQ(last("state"), "moved");
}

TEST_F(InstanceMoveTest, KeepsTheInstanceIfTheAgentHasNoRoom) {
  crowd();
  agents.back().cpus = 0.001;
  move_to("c");
  EXPECT_TRUE(offer().empty());
  pass(16'000);
  converge();
  EXPECT_TRUE(tasks.contains(moved));
  EXPECT_THAT(last("reason"), testing::HasSubstr("no room"));
}

TEST_F(InstanceMoveTest, KeepsTheInstanceIfItsSuccessorFails) {
  crowd();
  move_to("c");
  update(offer().at(0), v1::TASK_FAILED);
  pass(60'000);
  converge();
  EXPECT_TRUE(tasks.contains(moved));
  EXPECT_THAT(last("reason"), testing::HasSubstr("has failed"));
}

TEST_F(InstanceMoveTest, DoesNotDelayHealing) {
  crowd(",'backoffSeconds':0");
  move_to("away");
  update(std::string{tasks.rbegin()->first}, v1::TASK_FAILED);
  pass(2'000);
  EXPECT_EQ(offer().size(), 1U);
  EXPECT_EQ(last("state"), "abandoned");
}

TEST_F(InstanceMoveTest, YieldsToADeployment) {
  crowd();
  move_to("away");
  put("/web", "'cmd':'new'");
  EXPECT_EQ(last("state"), "abandoned");
  EXPECT_EQ(move_to("b"), 409);
  converge();
  EXPECT_EQ(count_by(command_of), (counts{{"new", 3}}));
}

TEST_F(InstanceMoveTest, StopsANumberedInstanceFirst) {
  crowd(",'numbered':true");
  move_to("c");
  pass(60'000);
  EXPECT_TRUE(offer().empty());
  EXPECT_EQ(killed, std::set{moved});
  converge();
  EXPECT_EQ(count_by(host_of), (counts{{"a", 2}, {"c", 1}}));
  EXPECT_EQ(last("state"), "moved");
}

TEST_F(InstanceMoveTest, ANewSchedulerStopsOnlyTheUnprovenSuccessor) {
  crowd(",'killSelection':'OLDEST_FIRST'");
  move_to("c");
  auto successor = offer().at(0);
  fail_over();
  EXPECT_EQ(killed, std::set{successor});
}

class StoredRebalanceTest : public InstanceMoveTest {
protected:
  /// Plans to move an instance of `id` to each of `targets`.
  int plan(const std::string& id, const std::vector<std::string>& targets) {
    MovePlans all;
    auto& own = *all.add_apps();
    own.set_id(id);
    auto next = machine->view().context.table.find(id)->instances.begin();
    for (const auto& target : targets) {
      auto& move = *own.add_moves();
      move.set_instance(next++->first);
      move.set_to_agent(target);
    }
    return request("POST", "/agora/rebalance", to_json(all)).status;
  }

  json_value progress() {
    return get("/agora/rebalance/web")["apps"].items().at(0);
  }

  /// Lets a new scheduler learn that all tasks run.
  void confirm_tasks() {
    for (const auto& entry : std::map{tasks})
      report_health(entry.first, true);
  }
};

TEST_F(StoredRebalanceTest, ANewSchedulerMakesTheRemainingMoves) {
  crowd();
  ASSERT_EQ(plan("/web", {"b", "c"}), 200);
  offer();
  fail_over();
  confirm_tasks();
  converge();
  EXPECT_EQ(count_by(host_of), (counts{{"a", 1}, {"b", 1}, {"c", 1}}));
  EXPECT_EQ(progress()["done"].number(), 2);
}

TEST_F(StoredRebalanceTest, AFailedMoveEndsThePlan) {
  crowd();
  plan("/web", {"b", "c"});
  update(offer().at(0), v1::TASK_FAILED);
  pass(60'000);
  converge();
  EXPECT_EQ(count_by(host_of), (counts{{"a", 3}}));
  EXPECT_THAT(progress()["failure"].text(), testing::HasSubstr("has failed"));
}

TEST_F(StoredRebalanceTest, EightAppsMoveAtOnceAndTheOthersFollow) {
  constexpr int apps = 12;
  agents = {{"a", 100}};
  for (int i = 0; i < apps; ++i)
    put(fmt::format("/app{}", i), "'cmd':'web','cpus':0.01,'mem':32");
  converge();
  agents.push_back({"b", 100});
  for (int i = 0; i < apps; ++i)
    plan(fmt::format("/app{}", i), {"b"});
  request("DELETE", "/agora/rebalance/app10");
  request("DELETE", "/v2/apps/app0");
  auto started = offer();
  EXPECT_EQ(started.size(), services_moving_at_once);
  for (const auto& task : started)
    report_health(task, true);
  converge();
  EXPECT_EQ(count_by(host_of), (counts{{"a", 1}, {"b", apps - 2}}));
}

TEST_F(StoredRebalanceTest, APlanThatIsADayOldMovesNothing) {
  crowd();
  plan("/web", {"b", "c"});
  now += 86'400'000;
  fail_over();
  confirm_tasks();
  converge();
  EXPECT_EQ(count_by(host_of), (counts{{"a", 3}}));
}

TEST_F(StoredRebalanceTest, RefusesMalformedPlans) {
  crowd();
  const std::string long_id(move_plan_bytes_limit, 'x');
  for (const auto& fields : std::vector<std::string>{
         "'id':'/other'", "'id':'/web','done':1", "'id':'/web','move':[]",
         "'id':'/web','moves':[{'instance':'x'}]",
         "'id':'/web','moves':[{'instance':'x','to_agent':'" + long_id + "'}]"})
    EXPECT_EQ(
      request("POST", "/agora/rebalance/web", "{'apps':[{" + fields + "}]}")
        .status,
      422);
}

TEST_F(StoredRebalanceTest, OpensThePlanOfAnEarlierRelease) {
  crowd();
  std::ostringstream record;
  record << std::ifstream{AGORA_RELEASE_FIXTURES "/rebalance-1.record"}.rdbuf();
  stored.at("service/web") += record.str();
  fail_over();
  EXPECT_EQ(progress()["moves"].items().at(1)["to_host"].text(), "host-c");
  EXPECT_EQ(progress()["starts"].number(), 1);
  confirm_tasks();
  EXPECT_EQ(progress()["done"].number(), 1);
  EXPECT_THAT(progress()["failure"].text(), testing::HasSubstr("elsewhere"));
}

} // namespace
} // namespace agora::service
