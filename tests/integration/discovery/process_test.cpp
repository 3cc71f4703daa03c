// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// The discovery process itself: its API, its sources, and several of it.
#include "tests/integration/discovery/discovery_fixture.hpp"

namespace agora {
namespace {

json_value json_of(const http_response& response) {
  auto parsed = parse_json(response.body);
  return parsed ? *parsed : json_value{};
}

TEST_F(DiscoveryTest, WatchReturnsWhatHasChangedInAnyFramework) {
  const reserved_address second;
  const child_process scheduler{{program("agorad"), "services", "--master",
                                 master_address(), "--name", "second",
                                 "--listen", second.text()}};
  start_discovery({"--services", "http://" + second.text()});
  ASSERT_TRUE(deploys(main_app("v1", 2)));
  ASSERT_TRUE(eventually([&] {
    return metric("ready_instances") == 2 && metric("sources_down") == 0;
  }));
  auto one = json_of(fetch(api.text(), "/catalog/services/web", "localhost"));
  EXPECT_EQ(one["ports"].items().at(0)["endpoints"].items().size(), 2U);
  auto all = json_of(fetch(api.text(), "/catalog", "localhost"));
  EXPECT_TRUE(all["complete"].is_true());
  auto watch = std::async(std::launch::async, [&] {
    return fetch(api.text(), "/catalog?since=" + all["position"].text(),
                 "localhost");
  });
  EXPECT_EQ(deploy(main_app("v1", 0), {"--services", "second"}).code, 0);
  auto changed = json_of(watch.get());
  EXPECT_FALSE(changed["complete"].is_true());
  ASSERT_EQ(changed["services"].items().size(), 1U);
  EXPECT_EQ(changed["services"].items()[0]["name"].text(), "second/web");
}

TEST_F(DiscoveryTest, RunsAsAnAppBesideAnotherAndBothDrain) {
  start_discovery(haproxy_flags());
  ASSERT_TRUE(deploys(
    app("/balancer", "exec " + program("agorad") + " discovery --services "
                       + url()
                       + " --work-dir . --listen 127.0.0.1:$PORT0 --haproxy "
                         "--http-listen 127.0.0.1:$PORT1")
    + room_for_sanitizers
    + "ports: [0, 0]\nlabels: {HAPROXY_0_ENABLED: 'false', HAPROXY_1_ENABLED: "
      "'false'}\nhealthChecks: [{protocol: HTTP, path: /status, "
      "intervalSeconds: 0.1}]\n"));
  auto task = get("/v2/apps/balancer/tasks")["tasks"].items().at(0);
  auto address = "127.0.0.1:" + to_json(task["ports"].items().at(1));
  ASSERT_TRUE(deploys(web("/web", "v1", 2, "HAPROXY_0_VHOST: web.example")));
  ASSERT_TRUE(answers(address, "v1"));
  ASSERT_TRUE(answers(http.text(), "v1"));
  http_load first{http.text()};
  http_load second{address};
  ASSERT_TRUE(deploys(web("/web", "v2", 2, "HAPROXY_0_VHOST: web.example")));
  EXPECT_TRUE(answers(address, "v2"));
  EXPECT_TRUE(first.lost_nothing());
  EXPECT_TRUE(second.lost_nothing());
  EXPECT_EQ(get("/agora/endpoints")["balancers"].items().size(), 2U);
  ASSERT_EQ(agora({"app", "destroy", "/balancer", "--wait"}).code, 0);
  EXPECT_EQ(get("/agora/endpoints")["balancers"].items().size(), 1U)
    << agora({"logs", "--stderr", task["id"].text()}).out;
  EXPECT_EQ(fetch(address).status, 0);
}

TEST_F(DiscoveryTest, RefusesFlagsThatCannotWork) {
  start_discovery(haproxy_flags());
  ASSERT_TRUE(is_ready());
  for (const auto& [flags, reason] :
       std::map<std::vector<std::string>, std::string>{
         {{"--services", "localhost:8080"}, "is not an http or https URL"},
         {{"--http-listen", http.text()}, "--http-listen needs --haproxy"},
         {{"--haproxy", "--haproxy-program", "none"},
          "cannot find the program"},
         {haproxy_flags(), http.text()}}) {
    std::vector<std::string> words{program("agorad"), "discovery", "--work-dir",
                                   file("refused")};
    words.insert(words.end(), flags.begin(), flags.end());
    child_process refused{std::move(words)};
    EXPECT_GT(refused.wait(), 0);
    EXPECT_THAT(refused.err(), testing::HasSubstr(reason));
  }
  child_process twin{{program("agorad"), "discovery", "--haproxy", "--work-dir",
                      file("discovery")}};
  EXPECT_GT(twin.wait(), 0);
  // A start that fails leaves the adopted proxy running.
  discovery.reset();
  start_discovery({"--haproxy", "--nginx", "--nginx-listen",
                   service_port.text(), "--nginx-program", "none"});
  EXPECT_GT(std::exchange(discovery, nullptr)->wait(), 0);
  EXPECT_EQ(fetch(http.text()).status, 503);
}

} // namespace
} // namespace agora
