// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/name_router.hpp"
#include "actors/agent/network/view_store.hpp"
#include "runtime/base/words.hpp"
#include "runtime/network/network_names.hpp"
#include "runtime/process/cgroup_files.hpp"
#include "tests/support/network_updates.hpp"
#include "tests/support/scratch_directory.hpp"

#include <gmock/gmock.h>

namespace agora::network {

namespace {

using ::testing::HasSubstr;

class NetworkMachineTest : public ::testing::Test {
public:
  NetworkMachineTest() {
    add_service(all, db, 10, {task_address(1, 0)})
      .mutable_instances(0)
      ->set_number(0);
    machine.receive(all);
    machine.set_facts(own_facts(), {});
  }

  kernel_plan settle(const std::string& problem = {}) {
    auto plan = machine.plan();
    machine.applied(plan, problem);
    return plan;
  }

  void serve(const identity& who) {
    Update update;
    update.set_sequence(7);
    *update.add_served() = to_message(who);
    machine.receive(update);
  }

  /// The addresses, the servers that are asked, or nothing.
  std::string look_up(const identity& who, const std::string& name) {
    machine.add_member(own_member(who, 9));
    auto route = route_name(machine.inputs(), {{"host"}, {"mesos"}},
                            task_address(0, 9), name);
    return join_words(route.addresses) + join_words(route.servers);
  }

  identity db{"", "/shop/db"};
  identity web{"", "/shop/web"};
  Member task = own_member(web, 0);
  Update all = empty_snapshot(2);
  network_machine machine;
  network_machine::time_point now;
};

TEST_F(NetworkMachineTest, TaskWaitsForLeaderAndKernel) {
  machine.expect(web, now);
  machine.add_member(task);
  settle();
  EXPECT_FALSE(machine.is_admitted(task));
  EXPECT_EQ(machine.take_report(now)->state().clients(0).name(), web.name);
  serve(web);
  EXPECT_FALSE(machine.is_admitted(task));
  settle("nft has failed");
  EXPECT_FALSE(machine.is_admitted(task));
  auto report = machine.take_report(now);
  EXPECT_EQ(report->state().condition().problem(), "nft has failed");
  EXPECT_EQ(report->applied(), 0U);
  EXPECT_THAT(settle().rules.script, HasSubstr("delete table"));
  EXPECT_TRUE(machine.is_admitted(task));
  EXPECT_EQ(machine.take_report(now)->applied(), 7U);
  EXPECT_FALSE(machine.take_report(now));
}

TEST_F(NetworkMachineTest, UnlistedClientMustBeServedAgain) {
  machine.expect(web, now);
  serve(web);
  now += 2 * network_machine::client_linger;
  EXPECT_EQ(machine.take_report(now)->state().clients_size(), 0);
  machine.expect(web, now);
  machine.add_member(task);
  settle();
  EXPECT_FALSE(machine.is_admitted(task));
}

TEST_F(NetworkMachineTest, NewLeaderGetsNoOldAcknowledgement) {
  serve(web);
  auto plan = machine.plan();
  machine.disconnect();
  EXPECT_FALSE(machine.take_report(now));
  machine.receive({});
  machine.applied(plan, "");
  auto report = machine.take_report(now);
  EXPECT_EQ(report->applied(), 0U);
  EXPECT_EQ(report->state().node().subnet(), all.nodes(0).subnet());
}

TEST_F(NetworkMachineTest, OnlyANewLeaderHearsOfItsNodes) {
  EXPECT_FALSE(machine.take_report(now)->state().has_nodes_digest());
  machine.disconnect();
  machine.receive({});
  auto state = machine.take_report(now)->state();
  EXPECT_TRUE(state.takes_changes());
  EXPECT_TRUE(state.has_nodes_digest());
}

TEST_F(NetworkMachineTest, OnlyWholeAndCurrentSnapshotRemovesServices) {
  auto next = empty_snapshot(2);
  next.set_may_be_old(true);
  machine.receive(next);
  next.clear_may_be_old();
  next.clear_ends_snapshot();
  EXPECT_FALSE(machine.receive(next));
  EXPECT_EQ(look_up(web, "db"), "10.223.0.10");
  Update last;
  last.set_ends_snapshot(true);
  machine.receive(last);
  EXPECT_EQ(look_up(web, "db"), "host");
  EXPECT_EQ(machine.inputs().peers.size(), 1U);
}

TEST_F(NetworkMachineTest, LoneAgentHasRulesOnlyWithTasks) {
  machine.receive(empty_snapshot(1));
  EXPECT_FALSE(settle().layout);
  machine.add_member(task);
  EXPECT_FALSE(settle().layout.value().has_tunnel);
  auto predecessor = task;
  predecessor.set_link("older");
  EXPECT_FALSE(machine.remove_member(predecessor, now));
  EXPECT_TRUE(machine.remove_member(task, now));
  EXPECT_FALSE(settle().layout);
}

TEST_F(NetworkMachineTest, ObstacleSparesTheRulesOfRunningTasks) {
  machine.add_member(task);
  auto facts = own_facts();
  facts.obstacle = "overlap";
  machine.set_facts(facts, {});
  EXPECT_TRUE(settle().layout);
  EXPECT_EQ(machine.problem(), "overlap");
  machine.remove_member(task, now);
  EXPECT_FALSE(settle().layout);
}

class EncryptingMachineTest : public NetworkMachineTest {
public:
  EncryptingMachineTest() {
    all.mutable_settings()->set_encrypt(true);
    all.mutable_nodes(1)->set_public_key("peer");
    facts.public_key = "own";
  }

  node_layout follow(bool tunnels_hosts) {
    all.set_tunnels_hosts(tunnels_hosts);
    machine.receive(all);
    machine.set_facts(facts, all.settings());
    return machine.layout().value();
  }

  machine_facts facts = own_facts();
};

TEST_F(EncryptingMachineTest, UpgradedNetworkTunnelsHostsAfterAllHandshakes) {
  follow(false);
  EXPECT_FALSE(follow(true).tunnels_hosts);
  auto waiting = machine.take_report(now)->state().condition();
  EXPECT_TRUE(waiting.has_is_ready_to_encrypt());
  EXPECT_FALSE(waiting.is_ready_to_encrypt());
  machine.set_handshakes({"peer"});
  EXPECT_TRUE(
    machine.take_report(now)->state().condition().is_ready_to_encrypt());
  EXPECT_TRUE(follow(true).tunnels_hosts);
  machine.set_handshakes({});
  EXPECT_TRUE(follow(true).tunnels_hosts);
  EXPECT_FALSE(
    machine.take_report(now)->state().condition().has_is_ready_to_encrypt());
}

TEST_F(EncryptingMachineTest, ObstacleSparesTheTunnelOfHostPorts) {
  facts.obstacle = "overlap";
  EXPECT_TRUE(follow(true).tunnels_hosts);
  EXPECT_EQ(machine.problem(), "overlap");
}

TEST_F(EncryptingMachineTest, TunnelTakesWebPortsButNoStrangersRequest) {
  follow(true);
  auto script = settle().rules.script;
  EXPECT_THAT(
    script,
    HasSubstr("th dport != { 22, 5050, 5051, 7050, 7051, 7052, 7053 }"));
  auto chain = script.substr(script.find("chain divert_forwarded"));
  std::vector<std::string> diverted;
  for (const auto& line : split_words(chain.substr(0, chain.find('}')), "\n"))
    if (line.ends_with("goto divert"))
      diverted.push_back(line);
  EXPECT_THAT(diverted,
              testing::ElementsAre(HasSubstr("ct direction reply"),
                                   HasSubstr("iifname @links"),
                                   HasSubstr("iifname $bridge_link"),
                                   HasSubstr("iifgroup $masqueraded")));
}

TEST_F(NetworkMachineTest, NamesDependOnTheClient) {
  add_service(all, {"", "/db"}, 11, {});
  add_service(all, {"b/c", "/a.p.i"}, 12, {})
    .mutable_record()
    ->mutable_policy()
    ->add_allow(":/shop");
  machine.receive(all);
  auto foreign = full_name({"b/c", "/a.p.i"});
  EXPECT_EQ(foreign, "a.p.i.apps.c.b.agora.internal");
  EXPECT_EQ(look_up({"", "/shop/jobs/x"}, "db"), "10.223.0.10");
  EXPECT_EQ(look_up({"", "/blog/web"}, "db"), "10.223.0.11");
  EXPECT_EQ(look_up({}, "db.shop"), "10.223.0.10");
  EXPECT_EQ(look_up({}, full_name(db)), "10.223.0.10");
  EXPECT_EQ(look_up(web, "0.db"), "10.216.1.2");
  EXPECT_EQ(look_up(web, foreign), "10.223.0.12");
  EXPECT_EQ(look_up({"", "/shopping"}, foreign), "");
  EXPECT_EQ(look_up({"b", "/shop/web"}, "db"), "host");
  EXPECT_EQ(look_up({"b", "/shop/web"}, foreign), "");
  for (const auto* own : {"1.db", "2.1.216.10.in-addr.arpa"})
    EXPECT_EQ(look_up(web, own), "") << own;
  EXPECT_EQ(look_up(web, "www.example"), "host");
  EXPECT_EQ(look_up(web, "leader.mesos"), "mesos host");
  EXPECT_EQ(route_name(machine.inputs(), {}, 1, "db").what,
            dns_route::kind::refuse);
}

TEST_F(NetworkMachineTest, StoreStaysSmallAndSurvivesTornEnd) {
  const scratch_directory scratch;
  const std::filesystem::path file = scratch.path() + "/view";
  view_journal journal;
  const auto& view = machine.inputs().view;
  for (uint32_t i = 1; i <= 100; ++i) {
    Update update;
    add_service(update, web, i, {})
      .mutable_record()
      ->mutable_policy()
      ->add_allow(std::string(30'000, 'x'));
    journal.add(*machine.receive(update), view);
    ASSERT_FALSE(write_view(file, journal.take().value()));
  }
  EXPECT_EQ(load_view(file).snapshot().SerializeAsString(),
            view.snapshot().SerializeAsString());
  EXPECT_LT(file_size(file), 1'200'000U);
  resize_file(file, file_size(file) - 1);
  EXPECT_EQ(load_view(file).find(web)->number(), 99U);
}

TEST_F(NetworkMachineTest, OpensTheFilesOfTheFirstRelease) {
  auto view = load_view(AGORA_NETWORK_FIXTURES "view-1.records");
  ASSERT_TRUE(task.ParseFromString(
    read_small_file(AGORA_NETWORK_FIXTURES "member-1.record")));
  EXPECT_EQ(identity_of(task.identity()), web);
  ASSERT_NE(view.own_node(), nullptr);
  EXPECT_EQ(address_plan{*view.settings()}.subnet_of(task.address()).first,
            view.own_node()->subnet());
  EXPECT_TRUE(view.resolve(web, "db"));
  EXPECT_FALSE(view.resolve({"", "/shop/other"}, "db"));
  EXPECT_TRUE(view.find(db)->instances(0).is_ready());
}

TEST(AddressPlanTest, RefusesWhatCannotBeDivided) {
  cluster::NetworkSettings settings;
  EXPECT_FALSE(check_settings(settings));
  EXPECT_EQ(address_plan{settings}.subnets_limit(), 1792U);
  EXPECT_EQ(address_plan{settings}.numbers_limit(), 65'534U);
  for (const auto* range : {"", "10.0.0.0", "10.0.0.1/16", "10.0.0.0/22",
                            "10.0.0.0/16x", "127.0.0.0/8", "fd00::/8"}) {
    settings.set_range(range);
    EXPECT_TRUE(check_settings(settings)) << range;
  }
}

} // namespace

} // namespace agora::network
