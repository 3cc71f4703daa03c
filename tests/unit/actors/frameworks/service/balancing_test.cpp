// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/catalog/service_catalog.hpp"
#include "actors/frameworks/service/model/instance_id.hpp"
#include "tests/unit/actors/frameworks/service/service_fixture.hpp"

namespace agora::service {
namespace {

class BalancingTest : public ServiceTest {
protected:
  void report(const std::string& name, const std::string& drained = {}) {
    EXPECT_EQ(request("PUT", "/agora/balancers/" + name,
                      "{'findings': {}, 'drained': ['" + drained + "']}")
                .status,
              200);
  }

  /// Scales /web from one instance to none, and returns that instance's id.
  std::string stop_instance() {
    put("/web", "'cmd': 'web'");
    converge();
    auto task = tasks.begin()->first;
    put("/web", "'instances': 0");
    return parse_task_id(task).instance;
  }
};

TEST_F(BalancingTest, KillWaitsForEveryBalancerAlsoAfterAFailover) {
  report("a");
  report("b");
  auto instance = stop_instance();
  report("a", instance);
  fail_over();
  update(tasks.begin()->first, v1::TASK_RUNNING);
  EXPECT_EQ(request("PUT", "/agora/balancers/b", "{}").status, 409);
  report("b", instance);
  EXPECT_TRUE(killed.empty());
  report("a", instance);
  EXPECT_EQ(killed.size(), 1U);
}

TEST_F(BalancingTest, InstanceWithoutAReplacementIsDrainedBeforeAShutdown) {
  report("a");
  put("/web", "'cmd': 'web'");
  converge();
  agents.clear();
  v1::scheduler::Event event;
  auto& offer = *event.mutable_inverse_offers()->add_inverse_offers();
  offer.mutable_id()->set_value("shutdown-1");
  *offer.mutable_agent_id() = tasks.begin()->second.agent_id();
  offer.mutable_unavailability()->mutable_start()->set_nanoseconds(
    (now + 10'000) * 1'000'000);
  handle(event);
  auto instance = parse_task_id(tasks.begin()->first).instance;
  pass(4'999);
  report("a", instance);
  report("a");
  pass(1);
  EXPECT_TRUE(killed.empty());
  report("a", instance);
  EXPECT_EQ(killed.size(), 1U);
}

TEST_F(BalancingTest, DrainEndsAtItsDeadline) {
  drain_timeout = std::chrono::seconds{5};
  fail_over();
  report("a");
  stop_instance();
  pass(4'999);
  EXPECT_TRUE(killed.empty());
  pass(1);
  EXPECT_EQ(killed.size(), 1U);
  EXPECT_EQ(machine->view().instances.drain_timeouts(), 1U);
}

TEST_F(BalancingTest, HeldDrainOutlastsItsDeadline) {
  drain_timeout = std::chrono::seconds{1};
  fail_over();
  report("a");
  auto body = "{'held': ['" + stop_instance() + "']}";
  for (int i = 0; i < 5; ++i) {
    request("PUT", "/agora/balancers/a", body);
    pass(2'000);
  }
  EXPECT_TRUE(killed.empty());
  pass(4'000);
  EXPECT_EQ(killed.size(), 1U);
}

TEST_F(BalancingTest, SilentBalancerIsWaitedForUntilItsLeaseEnds) {
  report("a");
  pass(balancer_handler::lease - 1);
  stop_instance();
  EXPECT_TRUE(killed.empty());
  pass(1);
  EXPECT_EQ(killed.size(), 1U);
  EXPECT_FALSE(stored.contains("balancer/a"));
}

TEST_F(BalancingTest, SecondProcessCannotTakeANameThatIsInUse) {
  report("a");
  const auto* other = "{'url': 'other', 'findings': {}}";
  EXPECT_EQ(request("PUT", "/agora/balancers/a", other).status, 422);
  pass(10'000);
  EXPECT_EQ(request("PUT", "/agora/balancers/a", other).status, 200);
}

TEST_F(BalancingTest, ClaimDatesFromTheLastChangeOfItsHosts) {
  auto claimed_at = [&](const std::string& labels) {
    pass(1'000);
    put("/web", "'cmd': 'web', 'labels': {" + labels + "}");
    return get("/agora/catalog")["services"]
      .items()
      .at(0)["definition"]["claimed_at"]
      .number();
  };
  auto first = claimed_at("'HAPROXY_0_VHOST': 'a'");
  EXPECT_EQ(claimed_at("'HAPROXY_0_VHOST': 'a', 'HAPROXY_0_STICKY': 'y'"),
            first);
  EXPECT_GT(claimed_at("'HAPROXY_0_VHOST': 'b'"), first);
}

TEST_F(BalancingTest, UnreachableInstanceIsNotDrained) {
  report("a");
  stop_instance();
  update(tasks.begin()->first, v1::TASK_UNREACHABLE);
  EXPECT_EQ(killed.size(), 1U);
}

TEST_F(BalancingTest, PortsOfBothVersionsAreMatchedByName) {
  put("/web",
      "'cmd': 'web', 'portDefinitions': [{'name': 'a'}, {'name': 'b'}]");
  converge();
  auto ports = [&] {
    return get("/agora/endpoints")["services"]
      .items()
      .at(0)["instances"]
      .items()
      .at(0)["ports"]
      .items();
  };
  auto before = ports();
  put("/web", "'portDefinitions': [{'name': 'new'}, {'name': 'a'}]");
  EXPECT_EQ(to_json(ports()), to_json(before));
  update(std::string{tasks.begin()->first}, v1::TASK_KILLED);
  agents = {{"a", 1}};
  auto port = environment_of(tasks[offer().at(0)])["PORT_A"];
  EXPECT_EQ(to_json(ports().at(0)), port);
}

TEST_F(BalancingTest, RuleKeepsItsConfigAndMayPrecedeItsApp) {
  auto posted
    = request("POST", "/api/services",
              "{'ID': 'web', 'Config': {'Acl': 'path /a', 'x': 'y'}}");
  EXPECT_THAT(std::string{field_value(posted.raw.headers, "Agora-Warning")},
              testing::HasSubstr("no effect"));
  fail_over();
  put("/web", "'cmd': 'web'");
  EXPECT_EQ(get("/api/services")["/web"]["Config"]["x"].text(), "y");
  EXPECT_EQ(get("/agora/catalog")["services"]
              .items()
              .at(0)["definition"]["rule"]
              .text(),
            "path /a");
  for (const auto* body : {"{", "{'acl': 'path /a'}", "{'id': '/web'}"})
    EXPECT_EQ(request("POST", "/api/services", body).status, 400) << body;
}

class CatalogPropertyTest : public BalancingTest,
                            public testing::WithParamInterface<uint64_t> {
protected:
  void act() {
    auto id = "/app" + std::to_string(random_() % 3);
    auto number = std::to_string(random_() % 4);
    auto task = tasks.empty()
                  ? ""
                  : std::next(tasks.begin(),
                              static_cast<ptrdiff_t>(random_() % tasks.size()))
                      ->first;
    constexpr std::array states{v1::TASK_RUNNING, v1::TASK_KILLED,
                                v1::TASK_UNREACHABLE};
    switch (random_() % 10) {
      case 0:
        put(id, "'cmd': 'x', 'instances': " + number);
        break;
      case 1:
        put(id,
            "'cmd': 'x', 'healthChecks': [{}], 'labels': {'HAPROXY_GROUP': '"
              + number + "'}");
        break;
      case 2:
        request("DELETE", "/v2/apps" + id + "?force=true");
        break;
      case 3:
        request("PUT", "/api/services" + id, "{'acl': 'path /" + number + "'}");
        break;
      case 4:
        report("a", parse_task_id(task).instance);
        break;
      case 5:
        pass(5'000);
        break;
      case 6:
        offer();
        break;
      case 7:
        update(task, states.at(random_() % states.size()));
        break;
      default:
        report_health(task, random_() % 3 != 0);
    }
  }

  /// What the framework has now, without a word to its publisher.
  catalog::Snapshot truth() const {
    catalog::Snapshot all;
    all.set_framework("f");
    for (const auto& entry : machine->view().context.table.services)
      if (auto listed
          = catalog_entry(machine->view().context.table, entry.second))
        *all.add_services() = *listed;
    return all;
  }

private:
  std::mt19937_64 random_{GetParam()};
};

TEST_P(CatalogPropertyTest, SnapshotAndChangesEqualTheFrameworksState) {
  for (int step = 0; step < 30; ++step)
    act();
  discovery::service_catalog followed{"e"};
  auto first = machine->commands().follow_catalog();
  first.set_framework("f");
  followed.replace(first);
  for (int step = 0; step < 150; ++step) {
    act();
    for (const auto& change : std::exchange(catalog_changes, {}))
      followed.apply("f", change);
    followed.take_changed();
    auto expected = truth();
    followed.replace(expected);
    ASSERT_THAT(followed.take_changed(), testing::IsEmpty()) << "step " << step;
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, CatalogPropertyTest,
                         testing::Range<uint64_t>(1, 11));

} // namespace
} // namespace agora::service
