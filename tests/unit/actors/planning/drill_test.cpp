// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/planning/drill/drill_judge.hpp"
#include "actors/planning/drill/drill_report.hpp"
#include "actors/planning/drill/server_losses.hpp"
#include "runtime/json/json_codec.hpp"
#include "runtime/resources/attributes.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/resources/resources_text.hpp"

#include <gmock/gmock.h>

namespace agora::drill {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

/// Three agents with two cpus each, in zones 0, 1 and 2. Zone 0 is lost.
class DrillTest : public testing::Test {
public:
  DrillTest() {
    for (const std::string id : {"0", "1", "2"}) {
      auto& one = *seen.agents.add_agents();
      one.mutable_info()->mutable_id()->set_value(id);
      one.mutable_info()->set_hostname("host" + id);
      *one.mutable_info()->mutable_domain() = *parse_domain("home/" + id);
      one.set_state("attached");
      *one.mutable_total() = wire("cpus:2");
      one.mutable_holdings();
    }
    for (const auto* id : {"root", "tenant"})
      seen.frameworks.add_frameworks()->mutable_info()->mutable_id()->set_value(
        id);
  }

  static wire_resources wire(const char* text) {
    return resources_to_wire(*parse_resources(text));
  }

  session::AgentSummary& agent(int index) {
    return *seen.agents.mutable_agents(index);
  }

  Workload::App& app(const std::vector<int>& agents, const char* demand = "{}",
                     const char* owner = "root") {
    auto& made = *seen.workloads[owner].add_apps();
    EXPECT_FALSE(from_json(demand, *made.mutable_demand()));
    made.mutable_demand()->set_count(agents.size());
    *made.mutable_demand()->mutable_resources() = wire("cpus:1");
    for (auto index : agents) {
      made.add_agents(std::to_string(index));
      agent(index).mutable_used()->MergeFrom(wire("cpus:1"));
    }
    return made;
  }

  Report drill() const {
    const cluster_copy cluster{seen};
    auto what = present(cluster);
    EXPECT_FALSE(lose_agents(cluster, "zone", "0", what));
    return run_drill(cluster, what);
  }

  listings seen;
};

TEST_F(DrillTest, ALostZoneCountsOnlyForGroupByWithANumber) {
  auto& web = app(
    {0, 1, 2}, R"({"constraints": [{"field": "@zone", "kind": "GROUP_BY"}]})");
  EXPECT_EQ(drill().apps().at(0).verdict(), Outcome::FINE);
  web.mutable_demand()->mutable_constraints(0)->set_value("3");
  EXPECT_EQ(drill().apps().at(0).verdict(), Outcome::SHORT);
}

TEST_F(DrillTest, AppsThatCompeteForTheLastRoomAreBothAtRisk) {
  app({0, 1, 1});
  app({0, 2});
  auto report = drill();
  ASSERT_EQ(report.apps_size(), 2);
  for (const auto& one : report.apps())
    EXPECT_EQ(one.verdict(), Outcome::AT_RISK);
}

TEST_F(DrillTest, SkipsDrainingAgentsAndThoseWithoutAFeature) {
  app({0}, R"({"needs": {"features": ["images"]}})");
  agent(1).set_maintenance("draining");
  EXPECT_THAT(drill().apps().at(0).hosts(), ElementsAre("host2"));
  agent(2).mutable_isolation()->set_mode("auto");
  (*agent(2).mutable_isolation()->mutable_missing())["images"] = "no root";
  EXPECT_EQ(drill().apps().at(0).verdict(), Outcome::DOWN);
}

TEST_F(DrillTest, UsesOnlyTheReservationsOfItsRole) {
  app({0, 0}, R"({"role": "shop/web"})");
  *agent(1).mutable_total() = wire("cpus(ads):2");
  *agent(2).mutable_total() = wire("cpus(shop):1");
  EXPECT_THAT(drill().apps().at(0).hosts(), ElementsAre("host2"));
}

TEST_F(DrillTest, ADaemonOnlyShrinks) {
  auto& logs = app({0, 1});
  logs.set_is_daemon(true);
  logs.set_waits("it is a daemon");
  EXPECT_EQ(drill().apps().at(0).verdict(), Outcome::FINE);
  EXPECT_EQ(drill().apps().at(0).most(), 1U);
}

TEST_F(DrillTest, ATenantWithoutASchedulerReplacesNothing) {
  app({0},
      R"({"constraints": [{"field": "@zone", "kind": "IS", "value": "0"}]})")
    .set_schedules("tenant");
  app({0, 1}, "{}", "tenant");
  EXPECT_EQ(drill().apps().at(1).reason(), "its scheduler does not come back");
}

TEST_F(DrillTest, SchedulersOfOneFrameworkShareNoAgent) {
  app({0, 1, 2}).set_schedules("tenant");
  EXPECT_EQ(drill().apps().at(0).verdict(), Outcome::SHORT);
}

TEST_F(DrillTest, NamesSleepingApps) {
  seen.workloads["root"].add_asleep("/wiki");
  EXPECT_THAT(drill().unjudged(), ElementsAre(HasSubstr("/wiki")));
}

class ServerDrillTest : public DrillTest {
public:
  Report judge(const server_hosts& servers) const {
    const cluster_copy cluster{seen};
    auto what = present(cluster);
    EXPECT_FALSE(lose_agents(cluster, "zone", "0", what));
    Report out;
    judge_servers(cluster, what, servers, out);
    return out;
  }

  /// One master, scheduler and balancer on each of the hosts.
  static server_hosts servers_on(const std::vector<std::string>& hosts) {
    return {hosts, hosts.size(), {{"root", hosts}}, {{"root", hosts}}};
  }
};

TEST_F(ServerDrillTest, ThreeServersSurviveTheLossOfOne) {
  EXPECT_EQ(judge(servers_on({"host0", "host1", "host2"})).ByteSizeLong(), 0U);
}

TEST_F(ServerDrillTest, TheOnlyServerTakesEverythingWithIt) {
  EXPECT_THAT(judge(servers_on({"host0"})).problems(),
              ElementsAre(HasSubstr("quorum"), HasSubstr("schedulers"),
                          HasSubstr("balancers")));
}

TEST_F(ServerDrillTest, AMasterThatIsDownAlreadyDoesNotCount) {
  auto servers = servers_on({"host0", "host1"});
  servers.voters = 3;
  EXPECT_THAT(judge(servers).problems(), ElementsAre(HasSubstr("1 of 3")));
}

TEST_F(ServerDrillTest, AMachineWithAnotherAttachedAgentIsNotLost) {
  agent(1).mutable_info()->set_hostname("host0");
  EXPECT_EQ(judge(servers_on({"host0"})).problems_size(), 0);
  agent(1).set_state("unreachable");
  EXPECT_EQ(judge(servers_on({"host0"})).problems_size(), 3);
}

TEST_F(ServerDrillTest, TheDoctorNamesTheZoneThatHasTheQuorum) {
  *seen.agents.add_agents() = agent(0);
  agent(3).mutable_info()->mutable_id()->set_value("3");
  agent(3).mutable_info()->set_hostname("neighbour");
  planning::DrillInput input;
  *input.mutable_agents() = seen.agents;
  input.mutable_servers()->set_voters(3);
  for (const auto* host : {"host0", "neighbour", "host1"})
    input.mutable_servers()->add_masters(host);
  auto found = planning::judge_zones(input);
  ASSERT_EQ(found.findings_size(), 1);
  EXPECT_EQ(found.findings(0).subject(), "servers of zone 0");
  EXPECT_EQ(found.findings(0).severity(), doctor::Finding::WARNING);
  EXPECT_THAT(found.findings(0).problem(), HasSubstr("quorum"));
  input.mutable_agents()->mutable_agents(2)->set_state("unreachable");
  EXPECT_EQ(planning::judge_zones(input).findings(0).severity(),
            doctor::Finding::NOTE);
  input.mutable_servers()->set_masters(1, "elsewhere");
  EXPECT_THAT(planning::judge_zones(input).findings(0).problem(),
              HasSubstr("no agent has: elsewhere"));
}

TEST_F(ServerDrillTest, AHostWithoutAnAgentIsNamed) {
  EXPECT_THAT(judge(servers_on({"other"})).unjudged(),
              ElementsAre(HasSubstr("no agent has: other")));
}

} // namespace
} // namespace agora::drill
