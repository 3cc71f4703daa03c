// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/frameworks/service/service_fixture.hpp"

namespace agora::service {
namespace {

using testing::Contains;
using testing::HasSubstr;
using testing::Pair;
using testing::SizeIs;

class PlacementTest : public ServiceTest {
protected:
  PlacementTest() {
    agents = {{"a", 8, "rack:r1;level:1.5"},
              {"b", 8, "rack:r1"},
              {"c", 8, "rack:r2"},
              {"d"}};
  }

  counts place(const std::string& constraint, int instances) {
    request("DELETE", "/v2/apps/web?force=true");
    converge();
    put("/web", "'cmd':'x','constraints':[[" + constraint
                  + "]],'instances':" + std::to_string(instances));
    converge();
    return count_by(host_of);
  }
};

TEST_F(PlacementTest, LongLineGivesEachAppAnInstanceAndThenSeveralInARow) {
  constexpr int count = 1'001;
  json_array apps;
  for (int i = 0; i < count; ++i)
    apps.emplace_back(json_object{{"id", "/a" + std::to_string(i)},
                                  {"cmd", std::to_string(i)},
                                  {"instances", 9},
                                  {"mem", 1},
                                  {"portDefinitions", json_array{}}});
  ASSERT_EQ(request("PUT", "/v2/apps", to_json(apps)).status, 200);
  agents = {{"a", count}};
  offer();
  EXPECT_THAT(count_by(command_of), SizeIs(count));
  agents.push_back({"b", 8});
  offer();
  EXPECT_THAT(count_by(command_of), Contains(Pair(testing::_, 5)).Times(2));
}

TEST_F(PlacementTest, EachOperatorLimitsTheAgents) {
  EXPECT_EQ(place("'hostname','UNIQUE'", 9),
            (counts{{"a", 1}, {"b", 1}, {"c", 1}, {"d", 1}}));
  EXPECT_EQ(place("'rack','CLUSTER','r2'", 2), (counts{{"c", 2}}));
  EXPECT_THAT(place("'hostname','CLUSTER'", 4), SizeIs(1));
  EXPECT_EQ(place("'rack','LIKE','r[2-9]'", 2), (counts{{"c", 2}}));
  EXPECT_EQ(place("'rack','LIKE','r'", 2), counts{});
  EXPECT_EQ(place("'rack','UNLIKE','r.'", 2), (counts{{"d", 2}}));
  EXPECT_EQ(place("'level','IS','1.500'", 2), (counts{{"a", 2}}));
  EXPECT_THAT(place("'rack','MAX_PER',2", 9), Contains(Pair("c", 2)));
  EXPECT_THAT(tasks, SizeIs(4));
}

TEST_F(PlacementTest, GroupByBalancesWhenScalingUpAndDown) {
  EXPECT_THAT(place("'rack','GROUP_BY','2'", 8), Contains(Pair("c", 4)));
  for (const int instances : {6, 2}) {
    put("/web", "'instances':" + std::to_string(instances));
    converge();
    EXPECT_THAT(count_by(host_of), Contains(Pair("c", instances / 2)));
  }
  place("'rack','GROUP_BY','3'", 8);
  EXPECT_THAT(tasks, SizeIs(2));
}

TEST_F(PlacementTest, ConstraintsCountInstancesFromBeforeAFailover) {
  place("'hostname','UNIQUE'", 9);
  fail_over();
  converge();
  EXPECT_THAT(tasks, SizeIs(4));
}

TEST_F(PlacementTest, ExplanationAndQueueNameWhatFailedOnWhichAgent) {
  put("/web", "'cmd':'x','cpus':9,'constraints':[['rack','IS','r2']]");
  offer();
  EXPECT_THAT(
    to_json(get("/agora/explain/web")["agents"]),
    HasSubstr(
      R"("host":"a","reasons":["constraint rack:IS:r2","cpus: needs 9, offered 8"])"));
  auto queued = get("/v2/queue?embed=lastUnusedOffers")["queue"].items().at(0);
  EXPECT_THAT(queued["lastUnusedOffers"].items(), SizeIs(4));
  EXPECT_THAT(
    to_json(queued["processedOffersSummary"]["rejectSummaryLastOffers"]),
    HasSubstr(R"({"reason":"InsufficientCpus","declined":1,"processed":1})"));
}

TEST_F(PlacementTest, AnOfferIsNotTriedForEveryServiceThatIsTooLarge) {
  agents = {{"a"}};
  for (int i = 0; i < 200; ++i)
    put("/large" + std::to_string(i), "'cmd':'x','cpus':9");
  auto refusals = [&] {
    auto queue = get("/v2/queue");
    double sum = 0;
    for (const auto& one : queue["queue"].items())
      sum += one["processedOffersSummary"]["unusedOffersCount"].number();
    return sum;
  };
  offer();
  EXPECT_EQ(refusals(), 200);
  put("/small", "'cmd':'x','cpus':1");
  EXPECT_THAT(offer(), SizeIs(1));
  EXPECT_EQ(refusals(), 200 + 64);
  pass(10'000);
  offer();
  EXPECT_EQ(refusals(), 200 + 64 + 200);
}

TEST_F(PlacementTest, TaskGetsMarathonsEnvironment) {
  put(
    "/shop/web",
    "'cmd':'x','env':{'HOST':'mine'},'labels':{'a-b':'c'},'requirePorts':true,"
    "'portDefinitions':[{'port':31005,'name':'http'},{'port':0}]");
  auto id = offer().at(0);
  auto env = environment_of(tasks[id]);
  EXPECT_THAT(id,
              testing::MatchesRegex("shop_web.instance-[-0-9a-f]{36}._app.1"));
  for (const auto* name : {"PORT", "PORT0", "PORT_HTTP", "PORT_31005"})
    EXPECT_EQ(env[name], "31005") << name;
  EXPECT_EQ(env["PORTS"], "31005," + env["PORT1"]);
  EXPECT_EQ(env["HOST"], "mine");
  EXPECT_EQ(env["MARATHON_APP_ID"], "/shop/web");
  EXPECT_EQ(env["MARATHON_APP_LABEL_A_B"], "c");
  EXPECT_EQ(env["MARATHON_APP_RESOURCE_MEM"], "128.0");
}

TEST_F(PlacementTest, RequiredPortIsGivenOnceOnEachOffer) {
  put("/web", "'cmd':'x','instances':9,'requirePorts':true,'ports':[31999]");
  EXPECT_THAT(offer(), SizeIs(4));
}

TEST_F(PlacementTest, AnAgentWhereAFixedPortFailedIsTriedLast) {
  put("/web", "'cmd':'x','requirePorts':true,'ports':[31999]");
  std::set<std::string> tried;
  for (size_t i = 0; i < agents.size(); ++i) {
    auto task = offer().at(0);
    auto host = host_of(tasks.at(task));
    EXPECT_TRUE(tried.insert(host).second) << host;
    update(task, v1::TASK_FAILED, [&](v1::TaskStatus& failed) {
      failed.set_reason(v1::TaskStatus::REASON_CONTAINER_LAUNCH_FAILED);
      failed.mutable_agent_id()->set_value(host);
    });
    pass(10'000);
    // The next search begins one offer later: at the same agent again.
    std::rotate(agents.begin(), agents.end() - 1, agents.end());
  }
  EXPECT_THAT(offer(), SizeIs(1));
}

TEST_F(PlacementTest, PodRunsAsOneGroupAndIsReplacedWhole) {
  auto created = request("POST", "/v2/pods", R"({'id':'/pod','containers':[
    {'name':'one','exec':{'command':{'shell':'x'}},'resources':{'cpus':1,'mem':8},
     'endpoints':[{'name':'http'}],'healthCheck':{'http':{'endpoint':'http'}}},
    {'name':'two','exec':{'command':{'argv':['y','z']}},'resources':{'cpus':1,'mem':8}}]})");
  ASSERT_EQ(created.status, 201) << created.raw.body;
  auto started = offer();
  ASSERT_THAT(started, SizeIs(2));
  EXPECT_EQ(environment_of(tasks[started[1]])["ENDPOINT_HTTP"],
            std::to_string(tasks[started[0]].health_check().http().port()));
  report_health(started[0], true);
  EXPECT_EQ(get("/v2/pods/pod::status")["status"].text(), "DEGRADED");
  update(started[1], v1::TASK_RUNNING);
  EXPECT_EQ(get("/v2/pods/pod::status")["status"].text(), "STABLE");
  update(started[1], v1::TASK_FAILED);
  pass(5000);
  EXPECT_THAT(offer(), SizeIs(0));
  update(started[0], v1::TASK_KILLED);
  EXPECT_THAT(offer(), SizeIs(2));
}

} // namespace
} // namespace agora::service
