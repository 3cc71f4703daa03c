// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/discovery_machine.hpp"
#include "tests/unit/actors/discovery/sample_services.hpp"

namespace agora::discovery {
namespace {

class DiscoveryMachineTest : public testing::Test {
protected:
  static discovery_machine start(const std::vector<catalog::StoredPool>& stored
                                 = {}) {
    return {{{}, 2, {"haproxy", "store"}, "url", "epoch"}, stored, {}};
  }

  status snapshot(size_t source, const std::string& framework,
                  const std::vector<catalog::Service>& services) {
    source_update update;
    update.source = source;
    auto& all = update.snapshot.emplace();
    all.set_framework(framework);
    for (const auto& service : services)
      *all.add_services() = service;
    return machine.take_update(std::move(update));
  }

  void sync(size_t output, const output_report& report = {}) {
    now += std::chrono::seconds{1};
    ASSERT_TRUE(machine.take_batch(output, now));
    machine.take_report(output, report, now);
  }

  int drained() {
    auto report = machine.take_source_report(0);
    return report ? report->summary.drained_size() : 0;
  }

  discovery_machine machine = start();
  steady_time now;
};

TEST_F(DiscoveryMachineTest, OutputsWaitForAFirstCatalog) {
  machine.take_update({});
  EXPECT_FALSE(machine.take_batch(0, now));
  snapshot(1, "g", {});
  EXPECT_TRUE(machine.take_batch(0, now));
}

TEST_F(DiscoveryMachineTest, EarlierClaimWinsWhicheverFrameworkAnswersFirst) {
  snapshot(1, "g", {sample("/late", {{"0_VHOST", "a"}}, 2)});
  snapshot(0, "f", {sample("/early", {{"0_VHOST", "a"}}, 1)});
  auto pools = machine.take_batch(0, now).value_or(output_batch{}).pools;
  EXPECT_EQ(pools.at("f:early")->backends.size(), 1U);
  EXPECT_TRUE(pools.at("g:late")->backends.empty());
}

TEST_F(DiscoveryMachineTest, FollowsTenantsAsTheyComeMoveAndGo) {
  auto announce = [&](const std::string& url) {
    source_update update;
    auto& tenants = *update.changes.emplace_back().mutable_tenants();
    if (!url.empty()) {
      tenants.add_items()->set_framework("f");
      tenants.mutable_items(0)->set_url(url);
    }
    machine.take_update(std::move(update));
  };
  catalog::StoredPool stored;
  *stored.add_services() = sample("/a", {}, 1, 80);
  machine = start({stored});
  snapshot(0, "root", {});
  announce("http://one:1");
  snapshot(1, "other", {});
  EXPECT_TRUE(machine.services().find("f/a")) << "it stays until f answers";
  announce("http://two:2");
  EXPECT_EQ(machine.sources().at(2).announced_url, "http://two:2");
  snapshot(2, "f", {sample("/b")});
  EXPECT_TRUE(machine.services().find("f/b"));
  announce({});
  snapshot(2, "f", {sample("/late")});
  EXPECT_EQ(machine.services().size(), 0U);
}

TEST_F(DiscoveryMachineTest, StoredFrameworkStaysUntilAllSourcesHaveAnswered) {
  catalog::StoredPool stored;
  *stored.add_services() = sample("/a", {}, 1, 80);
  machine = start({stored});
  snapshot(0, "g", {});
  EXPECT_TRUE(machine.services().find("f/a"));
  EXPECT_EQ(code_of(snapshot(1, "g", {})), errc::conflict);
  EXPECT_TRUE(machine.services().find("f/a"));
  snapshot(1, "h", {});
  EXPECT_FALSE(machine.services().find("f/a"));
}

TEST_F(DiscoveryMachineTest,
       InstanceIsDrainedOnceEveryOutputHasAppliedAndIsIdle) {
  auto service = sample("/a", {}, 1, 80);
  snapshot(1, "g", {});
  snapshot(0, "f", {service});
  ASSERT_TRUE(machine.take_batch(0, now));
  service.mutable_instances(0)->set_state(catalog::Instance::DRAINING);
  snapshot(0, "f", {service});
  sync(1);
  // That batch was made before the drain began.
  machine.take_report(0, {}, now);
  EXPECT_EQ(drained(), 0);
  sync(0, {.applied = false});
  EXPECT_EQ(drained(), 0);
  sync(0, {.busy = {server_name("/a-1")}});
  EXPECT_EQ(drained(), 0);
  sync(0);
  EXPECT_EQ(drained(), 1);
}

TEST_F(DiscoveryMachineTest, OutputSleepsUntilItIsDueOrThePositionChanges) {
  snapshot(1, "g", {});
  snapshot(0, "f", {});
  auto due = now + std::chrono::seconds{5};
  sync(0, {.busy = {"server"}, .due = due});
  sync(1, {.due = steady_time::max()});
  EXPECT_EQ(machine.next_deadline(), due);
  EXPECT_FALSE(machine.take_batch(1, due));
  source_update update;
  update.changes.emplace_back().set_sequence(1);
  machine.take_update(std::move(update));
  EXPECT_TRUE(machine.take_batch(1, now));
}

TEST_F(DiscoveryMachineTest, ReportsAnAnswerOnceAndOnlyToItsFramework) {
  auto service = sample("/a", {{"0_VHOST", "a"}});
  service.mutable_definition()->mutable_ports(0)->set_is_watched(true);
  service.mutable_instances(0)->set_awaits_answer(true);
  snapshot(0, "f", {service});
  snapshot(1, "g", {});
  ASSERT_TRUE(machine.take_source_report(0));
  ASSERT_TRUE(machine.take_source_report(1));
  for (const auto& one : machine.take_probes(now))
    machine.take_probe_results({{one.id, probe_outcome::answered}}, now);
  auto report = machine.take_source_report(0).value_or(balancer_report{});
  ASSERT_EQ(report.summary.reaches_size(), 1);
  EXPECT_TRUE(report.summary.reaches(0).answers());
  EXPECT_FALSE(machine.take_source_report(0));
  EXPECT_FALSE(machine.take_source_report(1));
}

TEST(ServiceCatalog, KeepsAnAddressThatCannotBeResolvedAgain) {
  service_catalog services{"e"};
  auto service = sample("/a");
  services.put(service);
  service.mutable_instances(0)->clear_address();
  services.put(service);
  EXPECT_EQ(services.find("f/a")->instances(0).address(), "10.0.0.1");
}

TEST(ServiceCatalog, IgnoresAnIdThatIsNoSafeName) {
  service_catalog services{"e"};
  for (const auto* id : {"", "/", "a", "/a b", "/a/../b", "/a\n"})
    services.put(sample(id));
  EXPECT_EQ(services.size(), 0U);
}

TEST(ServiceCatalog, WatchListsRemovalsAndIsCompleteForAnUnknownPosition) {
  service_catalog services{"e"};
  services.put(sample("/a"));
  auto position = services.position();
  services.keep_only({});
  EXPECT_EQ(to_json(services.view(position)["removed"]), R"(["f/a"])");
  for (const auto* unknown : {"", "other-1", "e-9"})
    EXPECT_TRUE(services.view(unknown)["complete"].is_true());
}

TEST_F(DiscoveryMachineTest, ReportsAnOutputsErrorAndFindingsOnce) {
  snapshot(0, "f", {sample("/a", {}, 1, 80)});
  snapshot(1, "g", {});
  output_report failed;
  failed.error = "broken";
  failed.findings.emplace()["f:a"].emplace_back().reason = "port in use";
  sync(0, failed);
  auto report = machine.take_source_report(0).value_or(balancer_report{});
  ASSERT_TRUE(report.findings);
  EXPECT_EQ(report.summary.outputs(0).error(), "broken");
  EXPECT_FALSE(report.summary.outputs(0).has_sequence());
  EXPECT_EQ(report.findings->items(0).id(), "/a");
  EXPECT_EQ(report.findings->items(0).output(), "haproxy");
  EXPECT_FALSE(machine.take_source_report(0));
}

TEST(ServiceCatalog, ListsOnlyReadyInstancesThatHaveThePort) {
  auto service = sample("/a");
  auto ready = service.instances(0);
  (*service.add_instances() = ready).set_state(catalog::Instance::DRAINING);
  (*service.add_instances() = ready).clear_ports();
  auto view = service_view(service);
  EXPECT_EQ(view["ports"].items()[0]["endpoints"].items().size(), 1U);
}

} // namespace
} // namespace agora::discovery
