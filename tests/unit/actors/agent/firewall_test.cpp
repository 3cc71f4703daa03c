// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/firewall/exposure.hpp"
#include "actors/agent/firewall/rule_keeper.hpp"
#include "actors/agent/firewall/rule_listings.hpp"
#include "actors/agent/firewall/socket_listing.hpp"
#include "runtime/process/cgroup_files.hpp"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>

namespace agora::firewall {

namespace {

using testing::Contains;
using testing::Each;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::StartsWith;

constexpr auto ufw_like = R"(-P INPUT DROP
-P FORWARD DROP
-P OUTPUT ACCEPT
-N before
-N limit
-N local
-N ufw-user-input
-N reject
-A INPUT -j before
-A FORWARD -s 192.0.2.7/32 -j DROP
-A FORWARD -j reject
-A before -i lo -j ACCEPT
-A before -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
-A before -j local
-A before -j ufw-user-input
-A limit -j REJECT --reject-with icmp-port-unreachable
-A local -m addrtype --dst-type LOCAL -j RETURN
-A local -j DROP
-A reject -j REJECT
-A ufw-user-input -p tcp -m tcp --dport 22 -m recent --update -j limit
-A ufw-user-input -p tcp -m comment --comment "a -j DROP" --dport 22 -j ACCEPT
-A ufw-user-input -p udp -m multiport --dports 53,6000:6007 -j ACCEPT
-A ufw-user-input -s 10.0.0.0/24 -j ACCEPT
-A ufw-user-input -i private+ -j ACCEPT
)";

constexpr auto firewalld_like = R"({"nftables": [
{"table": {"family": "inet", "name": "firewalld"}},
{"chain": {"name": "in", "type": "filter", "hook": "input"}},
{"chain": {"name": "on", "type": "filter", "hook": "forward"}},
{"rule": {"chain": "in", "expr": [{"match": {"op": "in", "right": "dnat",
  "left": {"ct": {"key": "status"}}}}, {"accept": null}]}},
{"rule": {"chain": "in", "expr": [{"jump": {"target": "zones"}}]}},
{"rule": {"chain": "on", "handle": 7, "expr": [{"goto": {"target": "public"}}]}},
{"rule": {"chain": "zones", "expr": [{"match": {"op": "==", "right": "10.0.0.2",
  "left": {"payload": {"protocol": "ip", "field": "saddr"}}}},
  {"goto": {"target": "trusted"}}]}},
{"rule": {"chain": "zones", "expr": [{"goto": {"target": "public"}}]}},
{"rule": {"chain": "trusted", "expr": [{"accept": null}]}},
{"rule": {"chain": "public", "expr": [{"match": {"op": "==",
  "right": {"set": [22, {"range": [80, 81]}]},
  "left": {"payload": {"protocol": "tcp", "field": "dport"}}}},
  {"accept": null}]}},
{"rule": {"chain": "public", "expr": [{"counter": {}}, {"reject": {}}]}}]})";

network::RuleState rule_state(const std::string& text) {
  network::RuleState state;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &state));
  return state;
}

rule_settings settings_at(const char* address, port_scope scope) {
  return {"0a0b0c0d", "172.27.0.0/20", address, scope};
}

std::vector<std::string> open_among(const foreign_table& table,
                                    const network::link_address& at) {
  std::vector<std::string> open;
  for (auto number : {22, 81, 82, 6007})
    for (auto is_udp : {false, true})
      if (const transport_port port{static_cast<uint16_t>(number), is_udp};
          admits_stranger(table, at, port))
        open.push_back(to_string(port));
  return open;
}

TEST(ForeignRules, AStrangerPassesOnlyTheRulesForAll) {
  auto ufw = parse_iptables(ufw_like);
  EXPECT_THAT(open_among(ufw, {"eth0", "203.0.113.1"}),
              ElementsAre("22/tcp", "6007/udp"));
  EXPECT_EQ(open_among(ufw, {"private1", "203.0.113.1"}).size(), 8U);
  EXPECT_EQ(open_among(ufw, {"eth0", "2001:db8::1"}).size(), 8U);
  EXPECT_THAT(open_among(parse_nftables(*parse_json(firewalld_like)),
                         {"eth0", "2001:db8::1"}),
              ElementsAre("22/tcp", "81/tcp"));
}

TEST(ForeignRules, ACutListingIsRead) {
  const std::string whole{ufw_like};
  for (size_t size = 0; size < whole.size(); ++size)
    EXPECT_LE(parse_iptables(whole.substr(0, size) + "\\").chains.size(), 9U);
}

class FirewallExceptionsTest : public testing::Test {
protected:
  static std::vector<std::string> plan(const foreign_table& table) {
    return plan_exceptions(table, {{"forward", "-i agora0", "iifname agora0"}},
                           "0a0b0c0d", "10.216.4.0/24");
  }

  static std::string own_rule() {
    return "FORWARD -i agora0 -m comment --comment agora-network-0a0b0c0d-"
           + short_hash("-i agora0") + " -j ACCEPT";
  }
};

TEST_F(FirewallExceptionsTest, GoAfterSingleRefusalsAndBeforeTheGeneralOne) {
  EXPECT_THAT(plan(parse_iptables(ufw_like)),
              ElementsAre(StartsWith("iptables -w -I FORWARD 2 -i agora0 ")));
  EXPECT_THAT(plan(parse_nftables(*parse_json(firewalld_like))),
              ElementsAre(StartsWith("nft insert rule inet firewalld on "
                                     "position 7 iifname agora0 accept")));
  EXPECT_THAT(plan(parse_iptables("-P FORWARD ACCEPT\n")), IsEmpty());
  EXPECT_THAT(plan(parse_iptables("-P FORWARD DROP\n-A " + own_rule())),
              IsEmpty());
}

TEST_F(FirewallExceptionsTest, OneBehindARefusalMovesAndOthersRulesStay) {
  const std::string old = " -m comment --comment agora-network -j ACCEPT";
  auto table = parse_iptables("-P FORWARD ACCEPT\n-A FORWARD -s 10.216.4.0/24"
                              + old + "\n-A FORWARD -s 10.216.5.0/24" + old
                              + "\n-A FORWARD -j REJECT\n-A " + own_rule());
  EXPECT_THAT(plan(table),
              ElementsAre("iptables -w -D FORWARD -s 10.216.4.0/24" + old,
                          "iptables -w -D " + own_rule(),
                          StartsWith("iptables -w -I FORWARD 2 ")));
  EXPECT_EQ(plan_removal(table).size(), 3U);
}

TEST_F(FirewallExceptionsTest, NoneLetsStrangersReachTheBridge) {
  auto conditions = [](const char* address, port_scope scope) {
    std::vector<std::string> all;
    for (const auto& one : wanted_exceptions(
           settings_at(address, scope),
           rule_state("guests {key: 'a' value {is_on_bridge: true}}")))
      all.push_back(one.iptables);
    return all;
  };
  EXPECT_THAT(conditions("203.0.113.1", port_scope::advertised),
              Each(Not(HasSubstr("DNAT"))));
  EXPECT_THAT(conditions("203.0.113.1", port_scope::cluster),
              Contains(HasSubstr("DNAT --ctorigdst 203.0.113.1")));
  EXPECT_THAT(conditions("10.0.0.1", port_scope::open),
              Contains(HasSubstr("DNAT --ctorigdst 10.0.0.1")));
}

TEST(Exposure, ListsWhatNothingCloses) {
  auto state = rule_state(R"(assigned {key: 31000 value: 'a'}
    sockets {address: '203.0.113.1' port: 10000}
    sockets {port: 80 is_udp: true}
    guests {key: 'a' value {mappings {host_port: 31000 port: 80}
                            mappings {host_port: 31500 port: 81}}})");
  const machine_sockets machine{{{"eth0", "203.0.113.1"}, {"eth1", "10.0.0.1"}},
                                {{{22}, "::"},
                                 {{80}, "0.0.0.0", 0, 99},
                                 {{5432}, "10.0.0.1"},
                                 {{10000}, "203.0.113.1", 0, 99}},
                                99};
  auto seen
    = [&](const char* address, port_scope scope, const host_rules& rules) {
        return describe_exposure(settings_at(address, scope), state, rules,
                                 machine);
      };
  EXPECT_THAT(seen("203.0.113.1", port_scope::advertised, {}).public_ports(),
              ElementsAre("22/tcp", "80/tcp", "31000/tcp", "31500/tcp"));
  EXPECT_THAT(seen("203.0.113.1", port_scope::cluster, {}).public_ports(),
              ElementsAre("22/tcp", "80/tcp", "31500/tcp"));
  auto closed = seen("10.0.0.1", port_scope::advertised,
                     {{parse_iptables(ufw_like)}, {}});
  EXPECT_THAT(closed.public_ports(), ElementsAre("22/tcp", "31500/tcp"));
  EXPECT_THAT(closed.closed_ports(), ElementsAre("80/tcp"));
  EXPECT_EQ(closed.kind(), doctor::Firewall::UFW);
}

TEST(Exposure, ListsThePortsThatOthersForward) {
  host_rules rules;
  rules.forwarded = forwarded_ports(R"(-N DOCKER
-A DOCKER ! -i docker0 -p tcp --dport 6379 -j DNAT --to-destination 172.17.0.2
-A DOCKER -d 127.0.0.1/32 -p tcp --dport 81 -j DNAT --to-destination 172.17.0.2
-A DOCKER -p udp -m udp --dport 31001 -j DNAT --to-destination 172.27.0.2:53
-A DOCKER -p tcp -m tcp --dport 82 -j RETURN)");
  EXPECT_THAT(describe_exposure(settings_at("10.0.0.1", port_scope::advertised),
                                {}, rules, {{{"eth0", "203.0.113.1"}}, {}, {}})
                .public_ports(),
              ElementsAre("6379/tcp", "31001/udp"));
}

TEST(MachineTable, AStoredStateGivesItsRules) {
  network::RuleState state;
  ASSERT_TRUE(state.ParseFromString(
    read_small_file(AGORA_NETWORK_FIXTURES "rules-1.bin")));
  auto script
    = plan_table(settings_at("203.0.113.1", port_scope::cluster), state).script;
  for (const auto* part :
       {"udp . 31000 : 172.27.0.2 . 53", "elements = { 31000 }",
        "elements = { 203.0.113.2 }", "ip saddr 10.216.0.0/13 accept"})
    EXPECT_THAT(script, HasSubstr(part));
}

TEST(MachineTable, AnUpgradedAgentServesOnlyTasksUntilItKnowsTheMachines) {
  auto script = [](const char* state) {
    return plan_table(settings_at("203.0.113.1", port_scope::cluster),
                      rule_state(state))
      .script;
  };
  const auto* for_anybody = "ip daddr 203.0.113.1 th dport @assigned accept";
  EXPECT_THAT(script("assigned {key: 31000}"), HasSubstr(for_anybody));
  EXPECT_THAT(script("assigned {key: 31000} machines {}"),
              Not(HasSubstr(for_anybody)));
}

TEST(MachineTable, AStartInventsNoListOfMachines) {
  EXPECT_FALSE(resume_state({}, "new").has_machines());
  EXPECT_FALSE(
    resume_state(rule_state("boot_id: 'old'"), "new").has_machines());
  auto rebooted = resume_state(
    rule_state("boot_id: 'old' assigned {key: 1} machines {hosts: '10.0.0.2'}"),
    "new");
  EXPECT_THAT(rebooted.machines().hosts(), ElementsAre("10.0.0.2"));
  EXPECT_TRUE(rebooted.assigned().empty());
}

TEST(MachineTable, AFailedLookupKeepsOnlyThatNamesAddresses) {
  network::RuleState state;
  ASSERT_TRUE(state.ParseFromString(
    read_small_file(AGORA_NETWORK_FIXTURES "rules-2.bin")));
  state = resume_state(state, "new");
  // The stored machine "gone", at 10.0.0.3, has left.
  auto hosts = rule_state("machines {hosts: ['a', 'b']}").machines();
  std::map<std::string, std::vector<std::string>> names{{"a", {"10.0.0.1"}}};
  auto resolve = [&](const std::string& name) {
    return names[name];
  };
  EXPECT_THAT(resolve_machines(hosts, state, resolve), ElementsAre("b"));
  EXPECT_THAT(state.machines().hosts(), ElementsAre("10.0.0.1", "10.0.0.9"));
  names["b"] = {"10.0.0.2"};
  EXPECT_THAT(resolve_machines(hosts, state, resolve), IsEmpty());
  names.clear();
  EXPECT_THAT(resolve_machines(hosts, state, resolve), ElementsAre("a", "b"));
  EXPECT_THAT(state.machines().hosts(), ElementsAre("10.0.0.1", "10.0.0.2"));
}

TEST(SocketListing, ReadsBothFormsAndSkipsAllElse) {
  std::vector<std::string> read;
  for (const auto& socket :
       parse_sockets("5432/tcp@10.0.0.1,53/udp@fd00::1,25/tcp@0.0.0.0,10000,"
                     "0/tcp@::,65536,-1,80/sctp@::,81/tcp@10.0.0.0/8,@,"
                     "82/tcp@10.0.0.1;flush,83/tcp@"))
    read.push_back(socket.ShortDebugString());
  EXPECT_THAT(read,
              ElementsAre(R"(address: "10.0.0.1" port: 5432 is_udp: false)",
                          R"(address: "fd00::1" port: 53 is_udp: true)",
                          "port: 25 is_udp: false", "port: 10000 is_udp: false",
                          "port: 10000 is_udp: true"));
}

TEST(MachineAddresses, TellsPublicOnes) {
  for (const auto* text : {"203.0.113.1", "172.32.0.1", "2001:db8::1"})
    EXPECT_TRUE(network::is_public_address(text)) << text;
  for (const auto* text : {"172.31.0.1", "100.64.0.1", "fd00::1", "::1", "web"})
    EXPECT_FALSE(network::is_public_address(text)) << text;
}

} // namespace

} // namespace agora::firewall
