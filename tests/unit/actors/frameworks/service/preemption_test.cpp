// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/support/stated_demands.hpp"
#include "tests/unit/actors/frameworks/service/service_fixture.hpp"

namespace agora::service {
namespace {

class ServicePreemptionTest : public ServiceTest {
protected:
  ServicePreemptionTest() {
    handle(demands_event());
  }

  v1::Demand demand() const {
    return stated_demands(all_calls).at("/a");
  }

  const std::string volume
    = "'container':{'volumes':[{'containerPath':'d','mode':'RW',"
      "'persistent':{'size':10}}]}";
};

TEST_F(ServicePreemptionTest, DemandsRoomOnlyWhereItsConstraintsAllow) {
  put("/a", "'cmd':'x','instances':5,'constraints':[['hostname','UNIQUE']]");
  offer();
  EXPECT_TRUE(stated_demands(all_calls).empty());
  pass(kit::demand_delay);
  EXPECT_EQ(demand().count(), 2U);
  EXPECT_EQ(demand().constraints(0).peers().size(), 3U);
  EXPECT_EQ(demand().constraints(1).field(), "@agent");
  EXPECT_EQ(demand().constraints(1).peers().size(), 3U);
  handle(demands_event(demand().name(), v1::DemandStatus::PREEMPTING));
  EXPECT_THAT(explanation_of("/a"), testing::HasSubstr("being preempted"));
  handle(room_for(demand(), {1, 1}));
  EXPECT_EQ(tasks.size(), 5U);
  EXPECT_TRUE(stated_demands(all_calls).empty());
}

TEST_F(ServicePreemptionTest, DemandsNothingDuringABackoff) {
  put("/a", "'cmd':'x','backoffSeconds':60");
  update(offer().at(0), v1::TASK_FAILED);
  pass(30'000);
  EXPECT_TRUE(stated_demands(all_calls).empty());
}

TEST_F(ServicePreemptionTest, AVictimIsDrainedAndReplacedWithoutABackoff) {
  stored["balancer/lb"];
  fail_over();
  handle(demands_event());
  put("/a", "'cmd':'x','preemptible':true,'priority':-2");
  EXPECT_TRUE(suppressed);
  EXPECT_FALSE(get("/agora/explain/a")["waitsForOffers"].is_true());
  handle(room_for(demand(), {1}));
  ASSERT_EQ(tasks.size(), 1U);
  auto [id, task] = *tasks.begin();
  EXPECT_EQ(task.preemptible().priority(), -2);
  EXPECT_EQ(std::chrono::nanoseconds{task.preemptible().drain().nanoseconds()},
            drain_timeout);
  report_health(id, true);
  v1::scheduler::Event notice;
  notice.mutable_preemption()->mutable_task_id()->set_value(id);
  handle(notice);
  EXPECT_TRUE(killed.empty());
  EXPECT_EQ(demand().count(), 1U);
  pass(drain_timeout.count());
  EXPECT_TRUE(killed.contains(id));
  update(id, v1::TASK_KILLED, [](v1::TaskStatus& news) {
    news.set_reason(v1::TaskStatus::REASON_CONTAINER_PREEMPTED);
    news.set_message("preempted for /web");
  });
  EXPECT_EQ(demand().count(), 1U);
  fail_over();
  EXPECT_THAT(explanation_of("/a"), testing::HasSubstr("preempted for /web"));
  EXPECT_TRUE(get("/v2/apps/a")["app"]["lastTaskFailure"].is_null());
}

TEST_F(ServicePreemptionTest, AllContainersOfAPodArePreemptible) {
  const std::string rest = "'resources':{'cpus':1,'mem':32},"
                           "'exec':{'command':{'shell':'x'}}}";
  request("POST", "/v2/pods",
          "{'id':'/a','scheduling':{'preemptible':true,'priority':7},"
          "'containers':[{'name':'x',"
            + rest + ",{'name':'y'," + rest + "]}");
  handle(room_for(demand(), {3}));
  EXPECT_EQ(tasks.size(), 2U);
  for (const auto& [id, task] : tasks)
    EXPECT_EQ(task.preemptible().priority(), 7);
}

TEST_F(ServicePreemptionTest, ANewVolumeIsPartOfTheDemand) {
  put("/a", "'cmd':'x'," + volume);
  pass(kit::demand_delay);
  EXPECT_EQ(resources_from_wire(demand().resources())->disk().milli(), 10'000);
  handle(room_for(demand(), {1}));
  EXPECT_EQ(tasks.size(), 1U);
}

TEST_F(ServicePreemptionTest, RefusesKeysThatCouldHaveNoEffect) {
  for (const auto& keys : std::vector<std::string>{
         "'priority':1", "'preemptible':true,'priority':-1001",
         "'preemptible':true,'priority':0.5",
         "'preemptible':true,'priority':'high'",
         "'preemptible':true," + volume})
    EXPECT_EQ(request("PUT", "/v2/apps/a", "{'cmd':'x'," + keys + "}").status,
              422)
      << keys;
}

} // namespace
} // namespace agora::service
