// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/balancing/traffic_split.hpp"
#include "tests/unit/actors/frameworks/service/service_fixture.hpp"

namespace agora::service {
namespace {

class TrafficTest : public ServiceTest {
protected:
  TrafficTest() {
    put("/web", "'cmd': 'web'");
    converge();
    config = machine->view().context.table.target_of("/web")->config();
  }

  void tell(const std::string& name, const std::string& body) {
    EXPECT_EQ(request("PUT", "/agora/balancers/" + name, body).status, 200);
  }

  /// One second with 100 requests.
  void report(const std::string& name, timestamp until) {
    tell(
      name,
      fmt::format(
        "{{'findings': {{}}, 'outputs': [{{'kind': 'nginx', 'measures': "
        "true}}], "
        "'traffic': [{{'output': 'nginx', 'until_ms': {}, 'duration_ms': 1000, "
        "'items': [{{'id': '/web', 'config': {}, 'requests': 100, 'errors': 3, "
        "'latency_ms': 500}}, {{'id': '/web', 'config': 1, 'requests': 9}}, "
        "{{'id': '/unknown', 'requests': 9}}]}}]}}",
        until, config));
  }

  json_value figures() {
    return get("/agora/traffic/web")["versions"].items().at(0);
  }

  std::string coverage() {
    return get("/agora/traffic/web")["coverage"].text();
  }

  timestamp config = 0;
};

TEST_F(TrafficTest, SumsBalancersAndSkipsRepeatedSamplesWithoutAWrite) {
  report("a", 2'000);
  report("b", 1'000);
  auto before = stored;
  for (auto until : {2'000, 1'000, 3'000})
    report("a", until);
  EXPECT_EQ(stored, before);
  EXPECT_EQ(figures()["requests"].number(), 300);
  EXPECT_EQ(figures()["requestsPerSecond"].number(), 200);
  EXPECT_EQ(figures()["latencyMs"].number(), 5);
  EXPECT_THAT(request("GET", "/metrics/prometheus").raw.body,
              testing::ContainsRegex(
                "agora_app_request_errors_total.app=./web[^ ]* 9\n"));
  EXPECT_EQ(request("GET", "/agora/traffic/unknown").status, 404);
}

TEST_F(TrafficTest, LostReportsAndARebootDoNotLowerTheRate) {
  for (int i = 0; i < 5; ++i) {
    pass(4'000);
    report("a", now);
  }
  EXPECT_EQ(figures()["requestsPerSecond"].number(), 100);
  pass(traffic_table::rate_window);
  report("a", 1);
  EXPECT_EQ(figures()["requestsPerSecond"].number(), 100);
}

TEST_F(TrafficTest, SilentBalancerDiffersFromNone) {
  tell("dns", "{'findings': {}, 'outputs': [{'kind': 'dns'}]}");
  tell("other",
       "{'findings': {'items': [{'id': '/web', 'kind': 'OTHER_GROUP'}]}, "
       "'outputs': [{'kind': 'haproxy', 'measures': true}]}");
  EXPECT_EQ(coverage(), "none");
  report("a", now);
  EXPECT_EQ(coverage(), "complete");
  tell("older", "{'findings': {}, 'outputs': [{'kind': 'haproxy'}]}");
  EXPECT_EQ(coverage(), "partial");
  pass(traffic_table::rate_window);
  EXPECT_EQ(coverage(), "silent");
  fail_over();
  EXPECT_EQ(coverage(), "silent");
}

TEST_F(TrafficTest, HistoryIsBoundedAndEndsWithItsApp) {
  for (int i = 0; i < 130; ++i) {
    pass(traffic_table::history_interval);
    report("a", now);
  }
  EXPECT_EQ(figures()["history"].items().size(), 120U);
  request("DELETE", "/v2/apps/web");
  pass(balancer_handler::lease);
  converge();
  report("a", now);
  EXPECT_TRUE(machine->view().traffic.versions("/web").empty());
}

TEST(TrafficSplitTest, ClientsWithoutWeightsGetOneVersion) {
  auto ready = [](const std::string& configs, uint32_t percent,
                  bool is_weighted = true) {
    catalog::Service entry;
    for (auto config : configs) {
      auto& one = *entry.add_instances();
      one.set_config(config);
      one.set_state(catalog::Instance::READY);
    }
    apply_split({'c', percent, is_weighted}, entry);
    std::string left;
    for (const auto& one : entry.instances())
      if (one.state() == catalog::Instance::READY)
        left += static_cast<char>(one.config());
    return left;
  };
  EXPECT_EQ(ready("sc", 99), "s");
  EXPECT_EQ(ready("sc", 100), "c");
  EXPECT_EQ(ready("s", 100), "s");
  EXPECT_EQ(ready("c", 5), "c");
  EXPECT_EQ(ready("c", 0), "");
  EXPECT_EQ(ready("sc", 5, false), "sc");
  EXPECT_EQ(ready("sc", 0, false), "s");
}

} // namespace
} // namespace agora::service
