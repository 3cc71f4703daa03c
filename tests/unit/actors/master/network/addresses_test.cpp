// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/announcements/agent_features.hpp"
#include "actors/master/state/framework_reports.hpp"
#include "runtime/base/words.hpp"
#include "runtime/validation/agent_needs.hpp"
#include "tests/unit/actors/master/network/network_fixture.hpp"

namespace agora::test {

namespace {

class NetworkAddressTest : public ClusterNetworkTest {
protected:
  /// It has 7 subnets and 30 numbers.
  static constexpr const char* small
    = "settings {range: '10.9.0.0/24' agent_prefix: 27}";

  std::string obstacle(const peer& agent, const std::string& role = "*") {
    agent_needs needs;
    needs.networks = {"cluster"};
    return join_words(needs.unmet_by(
      features_of(bench.context(), agent_id{agent.id}, {}, role)));
  }
};

TEST_F(NetworkAddressTest, AdoptsAStoredSubnetOnlyIfItIsFree) {
  configure();
  for (const std::string uid : {"first", "second"}) {
    auto agent = silent_agent(uid);
    agent.state.mutable_node()->set_subnet(0x0ad80500);
    tell(agent);
    EXPECT_EQ(agent.subnets.at(agent.id) == 0x0ad80500, uid == "first");
  }
}

TEST_F(NetworkAddressTest, OnlyAnAgentThatAsksLearnsTheMachines) {
  auto asking = silent_agent("a");
  tell(asking, "wants_machines: true");
  auto other = silent_agent("b");
  EXPECT_THAT(hear(asking).machines.value().hosts(),
              testing::ElementsAre("host-a", "host-b"));
  EXPECT_FALSE(hear(other).machines);
  mark_gone(other);
  EXPECT_THAT(hear(asking).machines.value().hosts(),
              testing::ElementsAre("host-a"));
  // It may have come back with other settings.
  asking.machines.reset();
  connect(asking);
  silent_agent("c");
  EXPECT_FALSE(hear(asking).machines);
}

TEST_F(NetworkAddressTest, AGoneAgentsSubnetGoesToOneThatWaits) {
  configure(small);
  std::vector<network_agent> all(8);
  for (size_t i = 0; i < all.size(); ++i)
    all[i] = join(std::to_string(i));
  EXPECT_THAT(obstacle(all[7]), HasSubstr("no subnet is left"));
  EXPECT_EQ(all[7].snapshots, 1);
  auto freed = all[0].subnets.at(all[0].id);
  mark_gone(all[0]);
  EXPECT_EQ(hear(all[1]).subnets.at(all[7].id), freed);
  EXPECT_FALSE(all[1].subnets.contains(all[0].id));
  EXPECT_EQ(obstacle(all[7]), "");
}

TEST_F(NetworkAddressTest, ARejectedPlanIsMadeAgain) {
  configure();
  auto leaving = silent_agent("leaving");
  auto staying = silent_agent("staying");
  bench.hold_log = true;
  mark_gone(leaving);
  tell(leaving);
  list_clients(staying, {{"alpha", "/web"}});
  EXPECT_EQ(staying.snapshots, 0);
  bench.hold_log = false;
  bench.commit_all();
  EXPECT_EQ(hear(staying).subnets.size(), 1U);
  EXPECT_EQ(staying.served.size(), 1U);
}

TEST_F(NetworkAddressTest, ARedeployedServiceGetsItsNumberAgain) {
  configure();
  put_service(root, "/db", "vips {name: 'pg' port: 1}");
  auto number = table().number_of({"", "/db"});
  EXPECT_EQ(table().numbers().size(), 2U);
  store(root, "service/db");
  EXPECT_TRUE(table().numbers().empty());
  put_service(root, "/other");
  put_service(root, "/db");
  EXPECT_EQ(table().number_of({"", "/db"}), number);
}

TEST_F(NetworkAddressTest, ATenantGetsHalfOfTheNumbers) {
  configure(small);
  auto alpha = scheduler("alpha");
  auto agent = join("a", {{"alpha", ""}});
  for (int i = 1; i <= 15; ++i)
    put_service(alpha, "/s" + std::to_string(i));
  EXPECT_EQ(table().numbers().size(), 15U);
  EXPECT_THAT(overview("name: '/s15'").DebugString(),
              HasSubstr("no virtual address is left"));
  list_clients(agent, {{"alpha", "/s15"}});
  EXPECT_TRUE(agent.served.empty());
  store(alpha, "service/s1");
  EXPECT_EQ(hear(agent).served.size(), 1U);
}

TEST_F(NetworkAddressTest, OnlyTenantsThatExistHaveNumbers) {
  configure();
  join("a", {{"alpha", ""}, {"nobody", ""}});
  EXPECT_EQ(table().numbers().size(), 1U);
  bench.call(root.session,
             parse<call>("type: REMOVE_CHILD remove_child {name: 'alpha'}"));
  EXPECT_TRUE(table().numbers().empty());
}

TEST_F(NetworkAddressTest, TheFeatureSaysWhatAnAgentLacks) {
  auto agent = silent_agent("a");
  EXPECT_TRUE(agent.is_disabled);
  EXPECT_THAT(obstacle(agent), HasSubstr("agora network enable"));
  EXPECT_TRUE(
    ask("get_agents {}").agents().agents(0).isolation().missing().empty());
  configure();
  EXPECT_THAT(obstacle(agent), HasSubstr("has not joined"));
  agent.state.mutable_node()->set_public_key("x\n[Peer]");
  tell(agent);
  EXPECT_THAT(obstacle(agent), HasSubstr("invalid WireGuard key"));
  EXPECT_TRUE(table().nodes().empty());
  agent.state.mutable_node()->set_public_key(std::string(43, 'A') + "=");
  tell(agent);
  fail_over();
  connect(agent);
  EXPECT_EQ(obstacle(agent), "");
  agent.state.mutable_condition()->set_problem("nft is missing");
  tell(agent);
  connect(agent);
  EXPECT_THAT(obstacle(agent), HasSubstr("nft is missing"));
  configure("disable: true");
  EXPECT_THAT(obstacle(agent), HasSubstr("agora network enable"));
}

TEST_F(NetworkAddressTest, ADeclinedAgentIsOfferedAgainWhenItJoins) {
  configure();
  auto agent = silent_agent("a");
  bench.call(root.session, call_of(call::REVIVE, root.id));
  decline(root, offer_of(root), 3600);
  tell(agent);
  EXPECT_THAT(offer_of(root).features().networks(),
              testing::ElementsAre("cluster"));
}

TEST_F(NetworkAddressTest, ADeclinedAgentIsOfferedAgainWithItsNewReason) {
  auto agent = silent_agent("a");
  bench.call(root.session, call_of(call::REVIVE, root.id));
  decline(root, offer_of(root), 3600);
  configure();
  EXPECT_TRUE(offer_of(root).features().missing().contains("network:cluster"));
}

TEST_F(NetworkAddressTest, AnAgentThatNoLongerReportsLosesTheFeature) {
  configure();
  auto agent = join("a");
  connect(agent);
  bench.advance(5s);
  EXPECT_THAT(obstacle(agent), HasSubstr("has not joined"));
  tell(agent);
  EXPECT_EQ(obstacle(agent), "");
}

TEST_F(NetworkAddressTest, TenantsJoinUnlessTheirPolicyHasAList) {
  auto agent = silent_agent("a");
  auto alpha = scheduler("alpha/sub");
  launch_joined(alpha, agent, "early");
  EXPECT_EQ(find(alpha, "early"), nullptr);
  configure();
  tell(agent);
  EXPECT_EQ(obstacle(agent, "alpha"), "");
  EXPECT_THAT(
    describe_network_grants(bench.state(), "alpha").items(0).networks(),
    testing::ElementsAre("cluster"));
  run(alpha, agent, "t");
  v1::TaskInfo info;
  info.ParseFromString(record(agent).tasks.at(0)->task_info);
  EXPECT_EQ(info.confinement().network_tenant(), "alpha");
  ask(
    "change_policy {fields: 'networks' policy {role: 'alpha' networks: 'x'}}");
  EXPECT_THAT(obstacle(agent, "alpha"), HasSubstr("task policy"));
}

TEST(NetworkTableTest, RefusesWhatIsTakenOrOutsideItsRange) {
  network_table table;
  auto accepts = [&](const std::string& text) {
    cluster::NetworkChanged change;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &change));
    write_batch changes;
    if (!table.check(change))
      table.apply(change, changes);
    return !changes.empty();
  };
  EXPECT_FALSE(accepts("numbers {number: 1}"));
  EXPECT_TRUE(accepts("settings {}"));
  EXPECT_TRUE(accepts("numbers {number: 1} nodes {subnet: 0x0ad80000}"));
  for (const auto* bad :
       {"numbers {name: 'b' number: 1}", "numbers {number: 65535}",
        "numbers {number: 2} numbers {name: 'b' number: 2}",
        "nodes {agent_id: 'b' subnet: 0x0ad80000}",
        "nodes {subnet: 0x0ad80101}", "nodes {subnet: 0x0adf0000}"})
    EXPECT_FALSE(accepts(bad)) << bad;
}

} // namespace

} // namespace agora::test
