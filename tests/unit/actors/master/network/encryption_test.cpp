// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/master/network/network_fixture.hpp"

namespace agora::test {

namespace {

class NetworkEncryptionTest : public ClusterNetworkTest {
protected:
  network_agent join_at(const char* address) {
    auto agent = silent_agent(address);
    agent.state.mutable_node()->set_address(*network::parse_ipv4(address));
    tell(agent);
    return agent;
  }

  void report_ready(network_agent& agent) {
    agent.state.mutable_condition()->set_is_ready_to_encrypt(true);
    tell(agent);
  }

  void upgrade(network_agent& agent) {
    agent.software = "agorad 0.25.0 (cluster version 25)";
    connect(agent);
    tell(agent);
  }

  std::vector<std::string> delaying() {
    std::vector<std::string> ids;
    const auto seen = overview();
    for (const auto& agent : seen.agents())
      if (agent.delays_encryption())
        ids.push_back(agent.agent_id());
    return ids;
  }
};

TEST_F(NetworkEncryptionTest, PublicAddressSwitchesOnceEveryAgentIsReady) {
  configure();
  auto first = join_at("10.0.0.1");
  report_ready(first);
  EXPECT_FALSE(table().settings()->has_encrypt());
  auto second = join_at("203.0.113.2");
  EXPECT_FALSE(table().settings()->has_encrypt());
  EXPECT_THAT(delaying(), testing::ElementsAre(second.id));
  report_ready(second);
  EXPECT_TRUE(hear(first).settings.encrypt());
}

TEST_F(NetworkEncryptionTest, AbsentAgentDelaysTheSwitchUntilItIsGone) {
  configure();
  auto absent = join_at("203.0.113.1");
  auto present = join_at("203.0.113.2");
  auto third = join_at("203.0.113.3");
  report_ready(absent);
  fail_over();
  connect(third);
  report_ready(third);
  connect(present);
  report_ready(present);
  EXPECT_FALSE(present.settings.encrypt());
  mark_gone(absent);
  EXPECT_TRUE(hear(present).settings.encrypt());
}

TEST_F(NetworkEncryptionTest, LoneMachineDoesNotSwitch) {
  configure();
  auto agent = join_at("203.0.113.1");
  report_ready(agent);
  EXPECT_FALSE(table().settings()->has_encrypt());
}

TEST_F(NetworkEncryptionTest, AgentThatPutsHostPortsOffIsNamedAndToldAgain) {
  configure("settings {encrypt: true}");
  auto agent = join_at("10.0.0.1");
  agent.state.mutable_condition()->set_is_ready_to_encrypt(false);
  upgrade(agent);
  EXPECT_THAT(delaying(), testing::ElementsAre(agent.id));
  hear(agent).tunnels_hosts = false;
  report_ready(agent);
  EXPECT_TRUE(hear(agent).tunnels_hosts);
  EXPECT_THAT(delaying(), testing::IsEmpty());
}

TEST_F(NetworkEncryptionTest, OperatorsChoiceOfClearTextStays) {
  configure("settings {encrypt: false}");
  auto agent = join_at("203.0.113.1");
  report_ready(agent);
  configure("settings {port: 9}");
  tell(agent);
  EXPECT_FALSE(agent.settings.encrypt());
  EXPECT_THAT(delaying(), testing::IsEmpty());
}

TEST_F(NetworkEncryptionTest, HostPortsAreTunnelledOnceNoAgentIsOlder) {
  configure("settings {encrypt: true}");
  auto first = join_at("10.0.0.1");
  auto second = join_at("10.0.0.2");
  upgrade(first);
  EXPECT_FALSE(first.tunnels_hosts);
  EXPECT_THAT(delaying(), testing::ElementsAre(second.id));
  upgrade(second);
  EXPECT_TRUE(hear(first).tunnels_hosts);
  fail_over();
  connect(first);
  EXPECT_TRUE(first.tunnels_hosts);
}

} // namespace

} // namespace agora::test
