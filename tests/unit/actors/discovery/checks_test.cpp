// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/discovery_machine.hpp"
#include "tests/unit/actors/discovery/sample_services.hpp"

namespace agora::discovery {
namespace {

/// /a has instances at the ports 1 and 2, whose agents are at 101 and 102.
class ChecksTest : public testing::Test {
protected:
  using enum probe_outcome;
  using port_set = std::set<uint16_t>;

  ChecksTest() {
    service.clear_instances();
    for (uint32_t port : {1, 2})
      add_instance(service, port);
  }

  static void add_instance(catalog::Service& to, uint32_t port) {
    auto& one = *to.add_instances() = sample(std::to_string(port)).instances(0);
    one.set_ports(0, port);
    one.set_agent_port(100 + port);
  }

  /// Puts the first instance on a named network, at port 1.
  static void give_address(catalog::Service& to, const std::string& address) {
    auto& one = *to.mutable_instances(0);
    one.set_task_address(address);
    one.add_task_ports(1);
    route_to_task(one, address);
  }

  void lose_first(bool was_ready = true) {
    service.mutable_instances(0)->set_state(catalog::Instance::UNREACHABLE);
    service.mutable_instances(0)->set_was_ready(was_ready);
  }

  /// Publishes the services, and plays 5 s in which `faults` hold by port.
  port_set routed_with(std::map<uint16_t, probe_outcome> faults) {
    source_update update;
    auto& all = update.snapshot.emplace();
    all.set_generation(generation);
    all.set_framework("f");
    *all.add_services() = service;
    *all.add_services() = other;
    machine.take_update(std::move(update));
    for (auto end = now + std::chrono::seconds{5}; now < end;
         now += check_table::round_interval) {
      while (!open.empty() && open.begin()->first < now)
        machine.take_probe_results({open.extract(open.begin()).mapped()}, now);
      for (const auto& one : machine.take_probes(now)) {
        auto outcome = faults[one.ports.at(0)];
        auto waits = outcome == hung || outcome == no_connection;
        open.emplace(waits ? now + one.timeout : now,
                     probe_result{one.id, outcome});
        probed.insert(one.ports.at(0));
        probed_at[one.ports.at(0)] = one.address;
      }
    }
    return routed();
  }

  port_set routed() {
    auto batch = machine.take_batch(0, now).value_or(output_batch{});
    machine.take_report(0, {}, now);
    if (!batch.pools.empty() && batch.pools.begin()->second != nullptr
        && !batch.pools.begin()->second->backends.empty())
      first_pool = batch.pools.begin()->second;
    port_set ports;
    for (const auto& entry : first_pool->backends.begin()->second.servers)
      ports.insert(entry.second.port);
    return ports;
  }

  const discovery_machine::settings settings{{}, 1, {"haproxy"}, "url", "e"};
  const port_set both{1, 2};
  const port_set second{2};
  discovery_machine machine{settings, {}, {}};
  catalog::Service service = sample("/a", {}, 1, 80);
  catalog::Service other = sample("/b");
  std::multimap<steady_time, probe_result> open;
  port_set probed;
  std::map<uint16_t, std::string> probed_at;
  pool_ptr first_pool;
  uint64_t generation = 1;
  steady_time now;
};

TEST_F(ChecksTest, ATasksAddressStaysOutAfterARebootUntilItAnswers) {
  give_address(service, "10.1.0.2");
  EXPECT_EQ(routed_with({{101, no_connection}, {1, no_connection}}), second);
  EXPECT_EQ(routed_with({{1, no_connection}}), second);
  EXPECT_EQ(routed_with({}), both);
}

TEST_F(ChecksTest, ProbesATaskAtItsOwnAddressAndItsAgentAtTheHosts) {
  give_address(service, "10.1.0.2");
  give_address(other, "10.1.0.3");
  lose_first();
  EXPECT_EQ(routed_with({}), both);
  EXPECT_EQ(probed_at[1], "10.1.0.2");
  EXPECT_EQ(probed_at[101], "10.0.0.1");
  EXPECT_EQ(routed_with({{1, no_connection}}), second);
}

TEST_F(ChecksTest, AnAddressThatTwoInstancesHaveIsRoutedForTheReachableOne) {
  give_address(service, "10.1.0.2");
  EXPECT_EQ(routed_with({}), both);
  give_address(other, "10.1.0.2");
  EXPECT_EQ(routed_with({}), second);
  EXPECT_EQ(machine.services().ready_instances(), 1U);
  lose_first();
  EXPECT_EQ(routed_with({}), second);
  EXPECT_EQ(machine.services().ready_instances(), 2U);
  other.clear_instances();
  EXPECT_EQ(routed_with({}), both);
}

TEST_F(ChecksTest, ProbesNoInstanceWhileItsAgentAnswers) {
  EXPECT_EQ(routed_with({{1, hung}}), both);
  EXPECT_EQ(probed, (port_set{101, 102}));
  for (const auto& entry : first_pool->backends.begin()->second.servers)
    EXPECT_FALSE(entry.second.is_checked) << "a TCP port may be unused";
}

TEST_F(ChecksTest, DeadOrFrozenMachineLeavesWithinFiveSecondsAndReturns) {
  for (auto fault : {hung, no_connection}) {
    EXPECT_EQ(routed_with({{101, fault}, {1, fault}}), second);
    EXPECT_EQ(routed_with({}), both);
  }
}

TEST_F(ChecksTest, FailedOrFirewalledAgentTakesNoInstanceOut) {
  EXPECT_EQ(routed_with({{101, hung}}), both);
  EXPECT_EQ(routed_with({{101, refused}, {1, hung}}), both);
  EXPECT_EQ(routed_with({{101, no_connection}, {1, hung}}), both);
}

TEST_F(ChecksTest, FrozenMachineStaysOutWhenItsBacklogIsFull) {
  routed_with({});
  routed_with({{101, hung}, {1, hung}});
  EXPECT_EQ(routed_with({{101, no_connection}, {1, hung}}), second);
}

TEST_F(ChecksTest, InstanceThatARestoreLosesIsRoutedUntilItEnds) {
  routed_with({});
  ++generation;
  service.mutable_instances()->DeleteSubrange(0, 1);
  service.mutable_definition()->mutable_ports(0)->set_service_port(81);
  auto service_port = [&] {
    return machine.services().find("f/a")->definition().ports(0).service_port();
  };
  EXPECT_EQ(routed_with({}), both);
  EXPECT_EQ(routed_with({{1, no_connection}, {101, no_connection}}), second);
  EXPECT_EQ(routed_with({}), both);
  EXPECT_EQ(service_port(), 80U);
  for (int i = 0; i < 7; ++i)
    EXPECT_EQ(routed_with({{1, refused}}), second);
  EXPECT_EQ(routed_with({}), second);
  EXPECT_EQ(service_port(), 81U);
}

TEST_F(ChecksTest, UnlistedUdpInstanceStaysUntilItsAgentHasAttached) {
  other.mutable_definition()->mutable_ports(0)->set_protocol("udp");
  other.mutable_instances(0)->set_agent_port(103);
  routed_with({});
  ++generation;
  other.clear_instances();
  auto kept_after_40_s = [&] {
    for (int i = 0; i < 8; ++i)
      routed_with({});
    return machine.services().find("f/b")->instances_size();
  };
  EXPECT_EQ(kept_after_40_s(), 1);
  add_instance(service, 3);
  EXPECT_EQ(kept_after_40_s(), 0);
}

TEST_F(ChecksTest, InferredDefinitionDoesNotReplaceTheStoredOne) {
  routed_with({});
  ++generation;
  auto& listed = *service.mutable_definition();
  listed.mutable_ports(0)->set_service_port(81);
  for (auto is_inferred : {true, true, false}) {
    listed.set_is_inferred(is_inferred);
    EXPECT_EQ(routed_with({}), both);
    EXPECT_EQ(
      machine.services().find("f/a")->definition().ports(0).service_port(),
      is_inferred ? 80U : 81U);
  }
}

TEST_F(ChecksTest, RuleThatARestoreLosesStaysUntilAUserSetsOne) {
  auto routed_rule = [&](const std::string& listed) {
    service.mutable_definition()->set_rule(listed);
    routed_with({});
    return machine.services().find("f/a")->definition().rule();
  };
  routed_rule("path_beg /a");
  ++generation;
  EXPECT_EQ(routed_rule(""), "path_beg /a");
  EXPECT_EQ(routed_rule(""), "path_beg /a");
  EXPECT_EQ(routed_rule("path_beg /b"), "path_beg /b");
  EXPECT_EQ(routed_rule(""), "");
}

TEST_F(ChecksTest, UnlistedInstanceFollowsALaterDefinitionByPortName) {
  auto& ports = *service.mutable_definition()->mutable_ports();
  ports[0].set_name("web");
  routed_with({});
  ++generation;
  service.clear_instances();
  routed_with({});
  ports[0].set_name("admin");
  ports.Add()->set_name("web");
  routed_with({});
  auto kept = machine.services().find("f/a")->instances(1).ports();
  EXPECT_EQ(kept[0], 0U);
  EXPECT_EQ(kept[1], 2U);
}

TEST_F(ChecksTest, InstanceThatIsListedAgainEndsWhenItsFrameworkSaysSo) {
  routed_with({});
  ++generation;
  auto whole = service;
  service.clear_instances();
  routed_with({});
  service = whole;
  routed_with({});
  service.mutable_instances()->DeleteSubrange(0, 1);
  EXPECT_EQ(routed_with({}), second);
}

TEST_F(ChecksTest, LastReadyInstancesStay) {
  EXPECT_EQ(routed_with({{101, hung}, {1, hung}, {102, hung}, {2, hung}}),
            both);
  EXPECT_EQ(machine.services().silent_instances(), 2U);
}

TEST_F(ChecksTest, SilentCanaryLeavesItsGroup) {
  uint32_t port = 0;
  for (auto* app : {&service, &other}) {
    *app = sample(app->definition().id(), {{"DEPLOYMENT_GROUP", "g"}}, 1, 80);
    app->clear_instances();
    add_instance(*app, ++port);
  }
  EXPECT_EQ(routed_with({{101, hung}, {1, hung}}), second);
}

TEST_F(ChecksTest, InstanceWithoutTcpPortsFollowsAnAgentThatHasAnswered) {
  service.mutable_instances(0)->clear_ports();
  routed_with({{101, no_connection}});
  EXPECT_EQ(machine.services().silent_instances(), 0U);
  routed_with({});
  routed_with({{101, no_connection}});
  EXPECT_EQ(machine.services().silent_instances(), 1U);
}

TEST_F(ChecksTest, UnreachableInstanceIsRoutedIfItWasReadyAndUntilItEnds) {
  lose_first(false);
  EXPECT_EQ(routed_with({}), second);
  lose_first();
  EXPECT_EQ(routed_with({{101, no_connection}}), both);
  EXPECT_EQ(routed_with({{1, refused}}), second);
  EXPECT_EQ(routed_with({}), both) << "it has only reopened its port";
  for (int i = 0; i < 7; ++i)
    routed_with({{1, refused}});
  EXPECT_EQ(routed_with({}), second) << "another program has its port";
  service.mutable_instances(0)->set_state(catalog::Instance::READY);
  EXPECT_EQ(routed_with({}), both);
}

TEST_F(ChecksTest, UnreachableInstanceLosesItsPortToAnotherApp) {
  lose_first();
  other.mutable_instances(0)->set_ports(0, 1);
  EXPECT_EQ(routed_with({}), second);
}

TEST_F(ChecksTest, PortStaysLostWhenItsNewOwnerBecomesUnreachable) {
  lose_first();
  other.mutable_instances(0)->set_ports(0, 1);
  routed_with({});
  other.mutable_instances(0)->set_state(catalog::Instance::UNREACHABLE);
  EXPECT_EQ(routed_with({}), second);
}

TEST_F(ChecksTest, FirstGenerationOfAStoredServiceIsNoRestore) {
  catalog::StoredPool stored;
  *stored.add_services() = service;
  *stored.add_services() = other;
  machine = {settings, {stored}, {}};
  generation = 7;
  service.mutable_instances()->DeleteSubrange(0, 1);
  EXPECT_EQ(routed_with({}), second);
}

TEST_F(ChecksTest, FrameworkCannotMakeItsInstancesUnlisted) {
  service.mutable_instances(0)->set_is_unlisted(true);
  routed_with({});
  service.mutable_instances()->DeleteSubrange(0, 1);
  EXPECT_EQ(routed_with({}), second);
}

TEST_F(ChecksTest, DeletionInASnapshotRemovesUnlistedInstances) {
  routed_with({});
  ++generation;
  other.clear_instances();
  routed_with({});
  ASSERT_EQ(machine.services().find("f/b")->instances_size(), 1);
  other = sample("/c");
  routed_with({});
  EXPECT_EQ(machine.services().find("f/b"), nullptr);
}

TEST_F(ChecksTest, RestartKeepsASilentInstanceOut) {
  routed_with({{101, hung}, {1, hung}});
  catalog::StoredPool stored;
  *stored.add_services() = *first_pool->members.at(0);
  machine = {settings, {stored}, now};
  open.clear();
  EXPECT_EQ(routed(), second);
  EXPECT_EQ(routed_with({}), both);
}

TEST(CheckTable, SleepsBetweenTheProbesOfAnAgentThatAnswers) {
  auto service = sample("/a");
  service.mutable_instances(0)->set_agent_port(1);
  check_table table;
  table.put("f/a", std::make_shared<catalog::Service>(service));
  const steady_time start;
  auto probes = table.take_probes(start);
  EXPECT_EQ(table.next_deadline(), start + check_table::round_interval);
  table.take_result({probes.at(0).id, probe_outcome::answered});
  table.take_changed();
  EXPECT_EQ(table.next_deadline(), start + check_table::probe_interval);
}

} // namespace
} // namespace agora::discovery
