// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/access/cluster_authority.hpp"
#include "tests/unit/actors/master/network/network_fixture.hpp"

namespace agora::test {

namespace {

TEST_F(ClusterNetworkTest, IsNotEnabledOverAnOperatorsNetwork) {
  auto agent = silent_agent("a", "features: 'network:cluster'");
  EXPECT_THAT(configure(), HasSubstr("host-a has a CNI network"));
  connect(agent);
  EXPECT_EQ(configure(), "");
}

TEST_F(ClusterNetworkTest, KeepsItsRangeWhileTasksUseIt) {
  EXPECT_THAT(configure("settings {range: 'x'}"), HasSubstr("range:"));
  configure("settings {port: 9}");
  auto agent = join("a");
  launch_joined(root, agent, "t");
  for (const auto* text : {"disable: true", "settings {agent_prefix: 25}"})
    EXPECT_THAT(configure(text), HasSubstr("is on the cluster network"));
  EXPECT_THAT(configure("settings {encrypt: true}"),
              HasSubstr("host-a has no WireGuard key"));
  agent.state.mutable_node()->set_public_key(std::string(43, 'A') + "=");
  tell(agent);
  auto idle = join("idle");
  EXPECT_THAT(configure("settings {encrypt: true}"),
              HasSubstr("host-idle has no WireGuard key"));
  idle.state.mutable_node()->set_public_key(std::string(43, 'B') + "=");
  tell(idle);
  EXPECT_FALSE(overview().agents(0).is_awaited());
  EXPECT_EQ(configure("settings {encrypt: true}"), "");
  EXPECT_TRUE(overview().agents(0).is_awaited());
  EXPECT_TRUE(hear(agent).settings.encrypt());
  EXPECT_EQ(agent.settings.port(), 9U);
  set_status(root, agent, "t", "state: TASK_FINISHED");
  EXPECT_EQ(configure("settings {range: '10.8.0.0/16'}"), "");
  tell(agent);
  EXPECT_EQ(agent.subnets.at(agent.id) >> 16, 0x0a08U);
  EXPECT_EQ(configure("disable: true"), "");
  EXPECT_TRUE(hear(agent).is_disabled);
  EXPECT_TRUE(table().records().empty());
}

TEST_F(ClusterNetworkTest, MesosNamesGoToTheMastersByDefault) {
  configure("settings {mesos_dns: '192.0.2.9:54'}");
  auto agent = join("a");
  configure("settings {mesos_dns: ''}");
  bench.machine().set_master_addresses({"m1:1", "m1:2", "m2:1"});
  bench.commit_all();
  EXPECT_THAT(hear(agent).settings.mesos_dns(),
              testing::ElementsAre("m1:53", "m2:53"));
}

class NetworkRequestTest : public ClusterNetworkTest {
protected:
  NetworkRequestTest() : alpha(scheduler("alpha")) {
    configure();
    agent = join("a", {{"alpha", "/shop/web"}, {"bravo", "/shop/web"}});
    put_service(alpha, "/shop/db", "vips {name: 'pg' port: 80}");
    put_instance(alpha, "t", "READY number: 0", "/shop/db");
    address = network::ipv4_text(run(alpha, agent, "t"));
  }

  /// From now on the master is secure, and requests have this token.
  void log_in(session::Principal::Level level, const std::string& role) {
    auto who = std::make_shared<session::Principal>();
    who->set_level(level);
    who->set_role(role);
    auto& context = const_cast<master_context&>(bench.context());
    context.settings.authority = std::make_shared<cluster_authority>(
      cluster_key::generate({}), nullptr, authority_settings{});
    context.principals[*context.open_sessions.rbegin()] = who;
  }

  /// @param outcome Of the probe; empty if the agent is silent.
  network::Connection
  explain(const std::string& tenant, const std::string& host,
          const std::string& outcome = "source: 1 error: 'refused'") {
    session::ToolRequest request;
    request.set_explain_connection(
      parse<network::Probe>("from {tenant: '" + tenant
                            + "' name: '/shop/web'} port: 80 host: '" + host
                            + "'")
        .SerializeAsString());
    auto id = ask("get_agents {}").id() + 1;
    agent.probes.clear();
    refusal = bench.ask(request).error().code();
    if (!hear(agent).probes.empty() && !outcome.empty())
      tell(agent, "probes {id: " + std::to_string(agent.probes[0].id()) + " "
                    + outcome + "}");
    bench.advance(5s);
    network::Connection answer;
    answer.ParseFromString(bench.response_to(id).network());
    return answer;
  }

  static constexpr const char* full = "db.shop.apps.alpha.agora.internal";
  peer alpha;
  network_agent agent;
  std::string address;
  std::string refusal;
};

TEST_F(NetworkRequestTest, ExplainsEachKindOfHost) {
  for (const auto& host : words{"db", "DB.shop.", "0.db", full, address,
                                overview().services(0).address(),
                                "pg.marathon.l4lb.thisdcos.directory"}) {
    auto answer = explain("alpha", host);
    EXPECT_TRUE(answer.is_allowed()) << host;
    ASSERT_EQ(answer.instances_size(), 1) << host;
    EXPECT_EQ(answer.instances(0).state(), "ready");
    EXPECT_EQ(answer.probe_error(), "refused");
  }
  EXPECT_EQ(explain("alpha", "0.db").address(), address);
  EXPECT_THAT(explain("alpha", "db", "source: 1").probe_error(),
              HasSubstr("does not resolve"));
  EXPECT_THAT(explain("alpha", "db", "").not_probed(), HasSubstr("in time"));
}

TEST_F(NetworkRequestTest, TheVerdictNamesTheFirstCause) {
  put_service(alpha, "/other", "vips {name: 'v' port: 81}");
  for (const auto& [host, cause] : std::map<std::string, std::string>{
         {"bd", "give it `network: cluster`"},
         {"localhost", "own task"},
         {"1.db", "with the number 1"},
         {"v.marathon.l4lb.thisdcos.directory", "port 81"},
         {"other", "No instance is ready"},
         {"db", "server listens"}})
    EXPECT_THAT(explain("alpha", host).problem(), HasSubstr(cause));
  EXPECT_EQ(explain("alpha", address, "source: 1").problem(), "");
  EXPECT_THAT(explain("bravo", full).problem(), HasSubstr("policy refuses"));
  EXPECT_THAT(explain("alpha", "db",
                      "source: 1 error: 'no resolver' code: 'lookup_failed'")
                .problem(),
              HasSubstr("port 653"));
  for (const auto& answer : {explain("", full), explain("", "bd"),
                             explain("alpha", "db", "error: 'ended'")}) {
    EXPECT_THAT(answer.problem(), HasSubstr("No task of /shop/web"));
    EXPECT_TRUE(answer.has_not_probed());
  }
}

TEST_F(NetworkRequestTest, ProbesOnlyTheNetwork) {
  for (const auto* host : {"other.example", "192.0.2.7", "1.db"}) {
    EXPECT_THAT(explain("alpha", host).not_probed(), HasSubstr("no address"));
    EXPECT_TRUE(agent.probes.empty());
  }
  auto refused = explain("bravo", full);
  EXPECT_FALSE(refused.is_allowed());
  EXPECT_EQ(agent.probes.at(0).host(), refused.address());
}

TEST_F(NetworkRequestTest, ATenantLearnsNothingOfAnother) {
  log_in(session::Principal::OPERATOR, "bravo");
  EXPECT_TRUE(overview().services().empty());
  EXPECT_FALSE(overview().agents(0).has_subnet());
  for (const auto& host : words{full, address}) {
    auto answer = explain("", host);
    EXPECT_FALSE(answer.has_service() || answer.has_address());
    EXPECT_EQ(answer.tried_size(), 1);
  }
  explain("alpha", "db");
  EXPECT_EQ(refusal, to_string(errc::permission_denied));
}

TEST_F(NetworkRequestTest, AReaderSeesWhatItsClientReachesWithoutAProbe) {
  put_service(alpha, "/shop/db", "policy {allow: ['bravo:/shop', 'typo:/']}");
  EXPECT_THAT(overview().DebugString(), HasSubstr("does not exist"));
  log_in(session::Principal::VIEWER, "alpha");
  EXPECT_TRUE(overview().services(0).warnings().empty());
  log_in(session::Principal::VIEWER, "bravo");
  auto answer = explain("bravo", full);
  EXPECT_THAT(answer.policy(), HasSubstr("has bravo:/shop"));
  EXPECT_THAT(answer.not_probed(), HasSubstr("permission"));
  EXPECT_TRUE(answer.service().allow().empty());
  EXPECT_FALSE(answer.instances(0).has_task_id());
}

TEST_F(NetworkRequestTest, HasMetrics) {
  silent_agent("old");
  auto response = ask("get_metrics {}");
  std::map<std::string, double> values;
  for (const auto& one : response.metrics().metrics())
    values[one.name()] = one.value();
  for (const std::string name :
       {"services", "instances", "subnets_used", "agents_impaired"})
    EXPECT_EQ(values["master/network_" + name], 1) << name;
  EXPECT_EQ(values["master/network_subnets_free"], 1791);
}

} // namespace

} // namespace agora::test
