// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/discovery/tenants_fixture.hpp"

#include <google/protobuf/text_format.h>

#include <random>

namespace agora::discovery {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

/// A root that sends facts. Its agent "h" offers the ports 100 to 199.
class VerificationTest : public TenantRoutesTest {
protected:
  using instance = catalog::Instance;

  void SetUp() override {
    TenantRoutesTest::SetUp();
    said.add_items()->set_framework("a.twin");
    connect_root();
  }

  template <class Message>
  static Message parsed(const std::string& text) {
    Message made;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &made));
    return made;
  }

  void deliver(source_update update, bool is_live = true) {
    update.is_live = is_live;
    update.received = clock;
    EXPECT_FALSE(machine.take_update(std::move(update)));
    sync();
  }

  void connect_root(const std::string& facts = {}) {
    source_update update;
    auto& all = update.snapshot.emplace();
    all.set_framework("root");
    *all.mutable_tenants() = said;
    *all.mutable_facts() = parsed<catalog::Facts>(facts + R"( is_complete: true
      masters: 'm:1'
      agents {id: '1' host: 'h' http_port: 51
              ports {ranges {first: 100 last: 199}}})");
    deliver(std::move(update));
  }

  void tell(const std::string& framework, const catalog::Change& change) {
    source_update update;
    update.source = source_of(framework);
    update.changes = {change};
    deliver(std::move(update));
  }

  void tell_facts(const std::string& text, const std::string& from = "root") {
    tell(from, parsed<catalog::Change>("facts {" + text + "}"));
  }

  void tell_as_masters(const std::string& facts,
                       std::optional<catalog::Tenants> tenants = {}) {
    machine.take_master_update(
      {0, parsed<catalog::Facts>(facts), std::move(tenants)}, clock);
    sync();
  }

  static std::string task(const std::string& tenant, const std::string& id,
                          uint32_t port, const std::string& more = {}) {
    auto number = std::to_string(port);
    return "tasks {id: '" + tenant + id + "' instance: '" + tenant + " /web "
           + id + "' host: 'h' ports {ranges {first: " + number
           + " last: " + number + "}} " + more + "}";
  }

  /// Adds an instance to the tenant's /web, or changes it.
  void list(const std::string& tenant, const std::string& id, uint32_t port,
            instance::State state = instance::READY,
            const std::string& host = "h") {
    catalog::Change change;
    change.set_id("/web");
    *change.mutable_definition()
      = sample("/web", {{"0_VHOST", tenant + ".example"}}).definition();
    auto& one = *change.add_instances();
    one = parsed<instance>("was_ready: true is_confirmed: true agent_port: 22");
    one.set_id(id);
    one.set_state(state);
    one.set_host(host);
    one.set_address(host);
    one.add_ports(port);
    tell(tenant, change);
  }

  /// The same on a named network, at port 80.
  void list_at(const std::string& tenant, const std::string& id,
               const std::string& address,
               instance::State state = instance::READY) {
    auto change = parsed<catalog::Change>(
      "id: '/web' instances {host: 'h' address: 'h' task_ports: 80 "
      "was_ready: true id: '"
      + id + "' task_address: '" + address + "'}");
    *change.mutable_definition()
      = sample("/web", {{"0_VHOST", tenant + ".example"}}).definition();
    change.mutable_instances(0)->set_state(state);
    route_to_task(*change.mutable_instances(0), address);
    tell(tenant, change);
  }

  std::multiset<std::string> routed(const std::string& tenant) const {
    std::multiset<std::string> all;
    if (pools.contains(tenant + ":web"))
      for (const auto& entry : pools.at(tenant + ":web")->backends)
        for (const auto& one : entry.second.servers)
          all.insert(one.second.endpoint());
    return all;
  }

  void pass_interruption() {
    clock += catalog_verifier::longest_interruption;
    deliver({}, false);
  }

  void pass_grace_period() {
    clock += instance_filter::grace_period;
    deliver({});
  }

  catalog::Report report_to(const std::string& framework) {
    if (auto made = machine.take_source_report(source_of(framework)))
      reports_[framework] = made->summary;
    return reports_[framework];
  }

  void claim(const std::string& tenant, int64_t claimed_at) {
    catalog::Change change;
    change.set_id("/web");
    *change.mutable_definition()
      = sample("/web", {{"0_VHOST", "x.example"}}, claimed_at).definition();
    tell(tenant, change);
  }

  /// Plays the root, and returns what it has recorded.
  std::string record_claims() {
    catalog::Facts facts;
    *facts.mutable_claims() = report_to("root").claims();
    for (auto& one : *facts.mutable_claims())
      one.set_since(one.has_since() ? one.since() : ++date_);
    tell_facts(facts.DebugString());
    return facts.DebugString();
  }

  steady_time clock;

private:
  std::map<std::string, catalog::Report> reports_;
  int64_t date_ = 1'000;
};

TEST_F(VerificationTest, ATenantIsRoutedOnlyToItsTasksAddresses) {
  tell_facts(task("a", "1", 100) + task("a", "2", 101, "addresses: '10.1.0.2'")
             + task("b", "3", 102, "addresses: '10.1.0.3'"));
  list_at("b", "3", "10.1.0.3");
  list_at("a", "1", "10.1.0.1");
  list_at("a", "2", "10.1.0.3");
  EXPECT_THAT(routed("a"), IsEmpty());
  EXPECT_THAT(routed("b"), ElementsAre("10.1.0.3:80"));
  tell_facts(task("a", "1", 100, "addresses: '10.1.0.1'"));
  list_at("a", "2", "10.1.0.2");
  EXPECT_THAT(routed("a"), ElementsAre("10.1.0.1:80", "10.1.0.2:80"));
  // What was accepted gives no grace to the host's port 80, or another address.
  list("a", "1", 80);
  list_at("a", "2", "10.1.0.9");
  EXPECT_THAT(routed("a"), IsEmpty());
}

TEST_F(VerificationTest, AnEndedTasksRouteGoesWhenAnyTaskGetsItsAddress) {
  tell_facts(task("a", "1", 100, "addresses: '10.1.0.1'"));
  list_at("a", "1", "10.1.0.1");
  tell_facts("tasks {id: 'a1'}");
  EXPECT_THAT(routed("a"), ElementsAre("10.1.0.1:80"));
  tell_facts(task("b", "2", 101, "addresses: '10.1.0.1'"));
  EXPECT_THAT(routed("a"), IsEmpty());
}

TEST_F(VerificationTest, WithoutTheRootTheMastersConfirmAnAddress) {
  tell_facts(task("a", "1", 100, "addresses: '10.1.0.1' is_unreachable: true")
             + task("a", "2", 101, "addresses: '10.1.0.2'"));
  list_at("a", "1", "10.1.0.1", instance::UNREACHABLE);
  list_at("a", "2", "10.1.0.2");
  EXPECT_EQ(routed("a").size(), 2U);
  deliver({}, false);
  list_at("b", "3", "10.1.0.1");
  list_at("b", "4", "10.1.0.2");
  EXPECT_EQ(routed("a").size(), 2U);
  EXPECT_THAT(routed("b"), IsEmpty());
  tell_as_masters(task("b", "3", 102, "addresses: '10.1.0.1'"));
  EXPECT_THAT(routed("a"), ElementsAre("10.1.0.2:80"));
  EXPECT_THAT(routed("b"), ElementsAre("10.1.0.1:80"));
}

TEST_F(VerificationTest, OnlyPlacedEndpointsAreRoutedAndProbed) {
  tell_facts(task("a", "1", 100) + task("a", "2", 101) + task("b", "3", 102));
  tell_facts(task("a", "forged", 103), "a");
  list("a", "1", 100);
  list("a", "2", 22);
  list("a", "3", 102);
  list("a", "copy", 100);
  list("a", "forged", 103);
  list("a", "far", 100, instance::UNREACHABLE, "elsewhere");
  EXPECT_THAT(routed("a"), ElementsAre("h:100"));
  EXPECT_THAT(finding("a/web"), HasSubstr("is not routed as listed"));
  EXPECT_EQ(machine.routes().refused(), 1U);
  auto probes = machine.take_probes(clock);
  ASSERT_EQ(probes.size(), 1U);
  EXPECT_EQ(probes[0].address, "h");
  EXPECT_THAT(probes[0].ports, ElementsAre(51));
}

TEST_F(VerificationTest, OnlyATaskTakesThePortOfAnUnreachableInstance) {
  tell_facts(task("a", "1", 100, "is_unreachable: true"));
  list("a", "1", 100, instance::UNREACHABLE);
  list("root", "1", 101, instance::UNREACHABLE);
  list("b", "1", 100);
  list("b", "2", 101);
  EXPECT_THAT(routed("a"), ElementsAre("h:100"));
  EXPECT_THAT(routed("root"), ElementsAre("h:101"));
  tell_facts(task("ab", "unlisted", 100) + task("ab", "too", 101));
  for (const auto* framework : {"a", "b", "root"})
    EXPECT_THAT(routed(framework), IsEmpty());
}

TEST_F(VerificationTest, ReusedPortIsNoticedWhileTheRootIsAway) {
  tell_facts(task("a", "1", 100, "is_unreachable: true") + task("a", "2", 101));
  list("a", "1", 100, instance::UNREACHABLE);
  list("a", "2", 101);
  deliver({}, false);
  list("b", "1", 100);
  list("b", "2", 101);
  EXPECT_THAT(routed("a"), ElementsAre("h:100", "h:101"));
  EXPECT_THAT(routed("b"), IsEmpty());
  tell_as_masters(task("b", "1", 100));
  EXPECT_THAT(routed("a"), ElementsAre("h:101"));
  EXPECT_THAT(routed("b"), ElementsAre("h:100"));
}

TEST_F(VerificationTest, DrainWaitsUntilTheSuccessorIsRouted) {
  tell_facts(task("a", "old", 100));
  list("a", "old", 100);
  list("a", "new", 101);
  list("a", "old", 100, instance::DRAINING);
  EXPECT_THAT(routed("a"), ElementsAre("h:100"));
  EXPECT_THAT(report_to("a").held(), ElementsAre("old"));
  EXPECT_THAT(report_to("a").drained(), IsEmpty());
  tell_facts(task("a", "new", 101));
  EXPECT_THAT(routed("a"), ElementsAre("h:101"));
  EXPECT_THAT(report_to("a").drained(), ElementsAre("old"));
  EXPECT_EQ(finding("a/web"), "");
}

TEST_F(VerificationTest, DrainWaitsForEveryPortOfTheSuccessor) {
  // As with a pod, whose containers are reported one by one.
  tell_facts(task("a", "old", 100) + task("a", "new", 102));
  list("a", "old", 100);
  list("a", "new", 101);
  list("a", "old", 100, instance::DRAINING);
  EXPECT_THAT(routed("a"), ElementsAre("h:100"));
  tell_facts(task("a", "new", 101));
  EXPECT_THAT(routed("a"), ElementsAre("h:101"));
}

TEST_F(VerificationTest, WithoutTheRootOnlyPlacedPortsAreRouted) {
  deliver({}, false);
  tell_as_masters("");
  pass_interruption();
  list("a", "false", 101);
  list("a", "far", 100, instance::READY, "new");
  EXPECT_THAT(routed("a"), IsEmpty());
  tell_as_masters("tasks {id: 'f' instance: 'a /web far' host: 'new' "
                  "ports {ranges {first: 100 last: 100}}}");
  EXPECT_THAT(routed("a"), ElementsAre("new:100"));
  restart();
  EXPECT_THAT(routed("a"), ElementsAre("new:100"));
}

TEST_F(VerificationTest, WithoutRootAndMastersFreePortsAreRouted) {
  tell_facts(task("a", "1", 100));
  list("a", "1", 100);
  deliver({}, false);
  list("b", "reused", 100);
  list("b", "free", 101);
  list("b", "ssh", 22);
  list("b", "far", 102, instance::READY, "elsewhere");
  EXPECT_THAT(routed("b"), ElementsAre("h:101"));
  pass_interruption();
  EXPECT_THAT(routed("b"), ElementsAre("h:101"));
  tell("a", parsed<catalog::Change>("id: '/web' removed: true"));
  deliver({}, false);
  EXPECT_THAT(routed("b"), ElementsAre("h:100", "h:101"));
  connect_root(task("b", "free", 101));
  pass_grace_period();
  EXPECT_THAT(routed("b"), ElementsAre("h:101"));
}

TEST_F(VerificationTest, OnlyLongWithoutMastersACatalogTellsOfReuse) {
  tell_facts(
    task("a", "1", 100, "is_unreachable: true")
    + task("ab", "1", 101, "addresses: '10.1.0.1' is_unreachable: true"));
  list("a", "1", 100, instance::UNREACHABLE);
  list_at("ab", "1", "10.1.0.1", instance::UNREACHABLE);
  deliver({}, false);
  tell_as_masters("");
  list("b", "1", 100);
  list_at("b", "2", "10.1.0.1");
  pass_interruption();
  machine.take_master_update({0, {}, {}, true}, clock);
  deliver({}, false);
  EXPECT_THAT(routed("a"), ElementsAre("h:100"));
  EXPECT_THAT(routed("ab"), ElementsAre("10.1.0.1:80"));
  EXPECT_THAT(routed("b"), IsEmpty());
  pass_interruption();
  EXPECT_THAT(routed("a"), IsEmpty());
  EXPECT_THAT(routed("ab"), IsEmpty());
  EXPECT_THAT(routed("b"), ElementsAre("h:100"));
}

TEST_F(VerificationTest, RestoredMastersTakeNoRouteAndNoDateAway) {
  record_claims();
  tell_facts(task("a", "1", 100));
  list("a", "1", 100);
  record_claims();
  deliver({}, false);
  tell_as_masters("is_complete: true", catalog::Tenants{});
  list("a", "false", 101);
  EXPECT_THAT(routed("a"), ElementsAre("h:100"));
  deliver({});
  EXPECT_EQ(machine.absent_root(0), nullptr);
  EXPECT_THAT(report_to("root").claims(), IsEmpty());
}

TEST_F(VerificationTest, InstanceThatARestoreHasLostWaitsForItsAgent) {
  tell_facts(task("a", "1", 100));
  list("a", "1", 100);
  tell_facts("is_complete: true");
  pass_grace_period();
  EXPECT_THAT(routed("a"), ElementsAre("h:100"));
  tell_facts("agents {id: '1' host: 'h' http_port: 51}");
  EXPECT_THAT(routed("a"), ElementsAre("h:100"));
  pass_grace_period();
  EXPECT_THAT(routed("a"), IsEmpty());
}

TEST_F(VerificationTest, BackdatedClaimDoesNotGetAFreedName) {
  auto recorded = record_claims();
  claim("a", 500);
  claim("b", 600);
  claim("ab", 1);
  recorded += record_claims();
  EXPECT_THAT(report_to("root").claims(), IsEmpty());
  restart();
  connect_root(recorded);
  tell("a", parsed<catalog::Change>("id: '/web' removed: true"));
  EXPECT_EQ(served_by("x.example"), "b");
  ASSERT_EQ(report_to("root").claims_size(), 1);
  EXPECT_EQ(report_to("root").claims(0).digest(), "");
}

TEST_F(VerificationTest, ClaimsFromBeforeTheRecordKeepTheirHolderFirst) {
  claim("b", 500);
  claim("a", 1);
  record_claims();
  EXPECT_EQ(machine.services().find("b/web")->definition().claimed_at(), 500);
  EXPECT_GT(machine.services().find("a/web")->definition().claimed_at(), 500);
}

TEST_F(VerificationTest, NestedTenantHasOnlyThePortsFromItsParent) {
  auto give = [this](const std::string& from, const std::string& to,
                     const std::string& port) {
    tell(from, parsed<catalog::Change>("id: '/" + to + "' definition {id: '/"
                                       + to + "' child {role: 'a/" + to
                                       + "' service_ports {ranges {first: "
                                       + port + " last: " + port + "}}}}"));
  };
  EXPECT_EQ(deploy("a.kid/web", {{"0_PORT", "2"}}), "");
  give("a", "kid", "1");
  give("a", "twin", "2");
  give("a.kid", "twin", "9");
  EXPECT_THAT(finding("a.kid/web"), HasSubstr("not one of its tenant's"));
  EXPECT_EQ(deploy("a.twin/web", {{"0_PORT", "2"}}), "");
  EXPECT_NE(deploy("a.kid/web", {{"0_PORT", "3"}}), "");
  EXPECT_EQ(deploy("a.kid/web", {{"0_PORT", "1"}}), "");
}

/// Tasks come and go, tenants list anything, and the root fails now and then.
TEST_F(VerificationTest, RoutesAlwaysHaveAllTrueInstancesAndSoonNoOthers) {
  using place_map = std::map<std::string, std::map<std::string, uint32_t>>;
  for (unsigned seed = 0; seed < 10; ++seed) {
    SCOPED_TRACE(seed);
    SetUp();
    std::mt19937 random{seed};
    place_map placed;
    place_map listed;
    for (int step = 0; step < 200; ++step) {
      const std::string tenant = random() % 2 == 0 ? "a" : "b";
      auto id = std::to_string(random() % 3);
      auto port = static_cast<uint32_t>(99 + random() % 4);
      auto dice = random() % 10;
      if (dice < 4) {
        list(tenant, id, listed[tenant][id] = port);
      } else if (dice < 7) {
        tell_facts(task(tenant, id, placed[tenant][id] = std::max(port, 100U)));
      } else if (dice == 7) {
        placed[tenant].erase(id);
        auto ended = tenant + id;
        tell_facts("tasks {id: '" + ended + "'}");
      } else if (dice == 8) {
        deliver({}, false);
      } else {
        deliver({});
        pass_grace_period();
      }
      for (const auto& [name, instances] : listed) {
        std::multiset<std::string> truth;
        for (const auto& [instance_id, at] : instances)
          if (placed[name][instance_id] == at)
            truth.insert("h:" + std::to_string(at));
        auto actual = routed(name);
        ASSERT_TRUE(std::ranges::includes(actual, truth)) << step;
        ASSERT_FALSE(actual.contains("h:99")) << step;
        ASSERT_TRUE(dice != 9 || actual == truth) << step;
      }
    }
  }
}

} // namespace
} // namespace agora::discovery
