// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/frameworks/service/autoscale_fixture.hpp"

namespace agora::service {

namespace {

using testing::HasSubstr;

/// The load needs ten instances, and there is room for four.
class AutoscaleRoomTest : public AutoscaleTest {
protected:
  AutoscaleRoomTest() {
    agents = {{"a", 2}, {"b", 1}, {"c", 1}};
    load = 6;
    run(20);
  }

  /// The next one that is stated.
  v1::Demand await_demand() {
    last_demand.Clear();
    meet_new_master();
    for (int i = 0; i < 20 && !last_demand.has_name(); ++i)
      run_half_second();
    return last_demand;
  }

  void answer_demand(const v1::Demand& demand, v1::DemandStatus::State state) {
    v1::scheduler::Event event;
    event.set_type(v1::scheduler::Event::DEMANDS);
    auto& status = *event.mutable_demands()->add_statuses();
    status.set_name(demand.name());
    status.set_state(state);
    handle(event);
  }

  bool asks_for_room() {
    return !get("/v2/queue")["queue"].items().empty();
  }
};

TEST_F(AutoscaleRoomTest, TheCountStaysWithinTheRoomAndFollowsIt) {
  EXPECT_EQ(count(), 4);
  auto before = stored;
  run(100);
  EXPECT_EQ(stored, before);
  EXPECT_THAT(explanation_of("/web"), HasSubstr("no room or quota for 6"));
  agents[0].cpus = 4;
  run(10);
  EXPECT_EQ(count(), 6);
  EXPECT_EQ(tasks.size(), 6U);
}

TEST_F(AutoscaleRoomTest, TheCountStaysWithinTheSchedulersState) {
  machine->commits().budget().set_own_limit({stored.size() + 3, SIZE_MAX});
  run(10);
  agents[0].cpus = 8;
  run(10);
  EXPECT_EQ(count(), 4);
  EXPECT_THAT(explanation_of("/web"), HasSubstr("as many instances as it can"));
}

TEST_F(AutoscaleRoomTest, ItsDemandComesLastAndDoesNotWait) {
  auto demand = await_demand();
  EXPECT_EQ(demand.count(), 6U);
  EXPECT_EQ(demand.priority(), -1000);
  answer_demand(demand, v1::DemandStatus::WAITING);
  EXPECT_FALSE(asks_for_room());
  EXPECT_TRUE(suppressed);
}

TEST_F(AutoscaleRoomTest, ItsDemandOutlastsTheGraceOfItsVictims) {
  answer_demand(await_demand(), v1::DemandStatus::PREEMPTING);
  for (int i = 0; i < 30; ++i) {
    run(1);
    ASSERT_TRUE(asks_for_room());
  }
}

TEST_F(AutoscaleRoomTest, ItUsesTheRoomOfItsVictimsAfterTheLoadHasFallen) {
  auto demand = await_demand();
  load = 1.2;
  for (auto state : {v1::DemandStatus::PREEMPTING, v1::DemandStatus::OFFERED}) {
    answer_demand(demand, state);
    for (int i = 0; i < 40; ++i) {
      run(1);
      ASSERT_TRUE(asks_for_room());
    }
  }
  agents[0].cpus = 8;
  run(5);
  EXPECT_EQ(count(), 10);
  EXPECT_EQ(tasks.size(), 10U);
  // The new instances count as needed while they warm up.
  run(120);
  EXPECT_EQ(count(), 2);
}

TEST_F(AutoscaleTest, AManualScaleDownIsNotUndone) {
  grow_to(10);
  load = 1.8;
  ASSERT_EQ(scale_to(3).status, 200);
  for (int i = 0; i < 60; ++i) {
    run_half_second();
    ASSERT_EQ(count(), 3);
  }
  EXPECT_EQ(tasks.size(), 3U);
  grow_to(6);
}

TEST_F(AutoscaleTest, AScaleDownRightAfterARiseIsNotUndone) {
  load = 6;
  for (int i = 0; i < 60 && count() == 2; ++i)
    run_half_second();
  ASSERT_GT(count(), 3);
  load = 1.8;
  ASSERT_EQ(scale_to(3).status, 200);
  run(10);
  EXPECT_EQ(count(), 3);
}

TEST_F(AutoscaleTest, ACancelledScaleUpIsNotRepeated) {
  agents = {{"a", 2}, {"b", 1}, {"c", 1}};
  auto undone = scale_to(9).body["deploymentId"].text();
  run(5);
  request("DELETE", "/v2/deployments/" + undone);
  agents[0].cpus = 20;
  run(10);
  EXPECT_EQ(count(), 2);
}

TEST_F(AutoscaleRoomTest, ItsOwnUpgradeIsNotHeldUp) {
  fail_over();
  meet_new_master();
  run(10);
  deploy("v2", ",'upgradeStrategy':{'minimumHealthCapacity':0.5}");
  run(15);
  EXPECT_EQ(outcome_of(deployment), "SUCCEEDED");
  EXPECT_EQ(count_by(command_of), (counts{{"v2", 4}}));
  agents[0].cpus = 20;
  run(40);
  EXPECT_EQ(tasks.size(), 10U);
}

TEST_F(AutoscaleRoomTest, NewRoomGoesToItsOwnUpgradeFirst) {
  deploy("v2");
  run(5);
  agents[0].cpus = 3;
  run(25);
  EXPECT_EQ(outcome_of(deployment), "SUCCEEDED");
}

TEST_F(AutoscaleRoomTest, ItLeavesTheRoomThatALargerVersionCollects) {
  put("/web", "'cmd':'v2','cpus':2");
  agents.push_back({"d", 1});
  run(20);
  agents.back().cpus = 2;
  run(1);
  EXPECT_EQ(count_by(command_of)["v2"], 1);
}

TEST_F(AutoscaleRoomTest, ItsOwnCanaryGetsRoomAndPasses) {
  deploy("v2", ",'canary':{'steps':[{'percent':50,'seconds':20}]}");
  agents[0].cpus = 5;
  run(30);
  EXPECT_EQ(get("/agora/canary/web")["last"]["outcome"].text(), "promoted");
  run(30);
  EXPECT_EQ(outcome_of(deployment), "SUCCEEDED");
  EXPECT_EQ(count_by(command_of), (counts{{"v2", 7}}));
}

TEST_F(AutoscaleRoomTest, ACountThatWasStoredWithoutRoomIsGivenUp) {
  ServiceRecord record;
  ASSERT_TRUE(record.ParseFromString(stored.at("service/web")));
  record.mutable_target()->mutable_app()->set_instances(10);
  record.mutable_last_scaling()->set_to(10);
  record.mutable_last_scaling()->set_unplaced(6);
  stored.at("service/web") = record.SerializeAsString();
  fail_over();
  meet_new_master();
  run(40);
  EXPECT_EQ(count(), 4);
}

TEST_F(AutoscaleTest, InstancesWithoutRoomLeaveANeighbourItsPlace) {
  agents = {{"a", 2}, {"b", 1}, {"c", 1}};
  put("/other", "'cmd':'other','cpus':1,'backoffSeconds':5");
  load = 60;
  run(20);
  for (int crashes = 0; crashes < 2; ++crashes) {
    for (const auto& [id, task] : std::map{tasks})
      if (command_of(task) == "other")
        update(id, v1::TASK_FAILED);
    run(15);
    EXPECT_EQ(count_by(command_of), (counts{{"other", 1}, {"v1", 3}}));
  }
  put("/huge", "'cmd':'huge','cpus':999");
  agents[0].cpus = 20;
  run(62);
  EXPECT_EQ(tasks.size(), 13U);
}

} // namespace

} // namespace agora::service
