// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
// What HAProxy and nginx must both do.
#include "tests/integration/discovery/discovery_fixture.hpp"

namespace agora {
namespace {

class ProxyTest : public DiscoveryTest,
                  public testing::WithParamInterface<std::string> {
protected:
  void SetUp() override {
    DiscoveryTest::SetUp();
    start_discovery({"--" + GetParam(), "--http-listen", http.text(),
                     "--nginx-program", server("sbin/nginx")});
    ASSERT_TRUE(is_ready());
    ASSERT_TRUE(eventually([&] {
      return !get("/agora/endpoints")["balancers"].items().empty();
    }));
  }

  http_response send(const char* method, const std::string& path,
                     const std::string& body = {}) const {
    auto answer = http_exchange(
      {method, "http://" + api.text() + path, {}, body, {}}, {});
    return answer ? *answer : http_response{0};
  }
};

TEST_P(ProxyTest, PlannedChangesLoseNoRequest) {
  expect_planned_changes_lose_nothing(http.text());
  EXPECT_LE(metric("haproxy_reloads_total"), 1);
  EXPECT_TRUE(eventually([&] {
    return std::regex_search(agora({"endpoints"}).out,
                             std::regex{"/web .* ready +one/" + GetParam()});
  }));
}

TEST_P(ProxyTest, DrainOfAnAgentLosesNoRequest) {
  ASSERT_EQ(agora({"deactivate", id_of_agent("two")}).code, 0);
  ASSERT_TRUE(deploys(main_app("v1", 3)));
  auto before = ports_of("/web");
  ASSERT_TRUE(routes_to(http.text(), before));
  ASSERT_EQ(agora({"reactivate", id_of_agent("two")}).code, 0);
  http_load load{http.text()};
  ASSERT_EQ(agora({"drain", id_of_agent("one"), "--wait"}).code, 0);
  EXPECT_TRUE(reaches("/web", "tasksHealthy", 3));
  auto after = ports_of("/web");
  EXPECT_THAT(after, testing::Each(testing::Not(testing::AnyOfArray(before))));
  EXPECT_TRUE(routes_to(http.text(), after));
  EXPECT_TRUE(load.lost_nothing());
  EXPECT_EQ(drain_timeouts(), 0);
}

TEST_P(ProxyTest, KillOfDiscoveryOrTheSchedulerLosesNoRequest) {
  auto before = proxy_pid(GetParam());
  expect_control_plane_faults_lose_nothing(http.text());
  EXPECT_EQ(proxy_pid(GetParam()), before);
  EXPECT_LE(metric("haproxy_reloads_total"), 0);
}

TEST_P(ProxyTest, KilledProxyReturnsWithItsRoutesWithoutAScheduler) {
  ASSERT_TRUE(deploys(main_app("v1", 2)));
  auto running = ports_of("/web");
  ASSERT_TRUE(routes_to(http.text(), running));
  schedulers[0].reset();
  {
    const http_load load{http.text()};
    auto before = proxy_pid(GetParam());
    ::kill(before, SIGKILL);
    EXPECT_TRUE(eventually([&] {
      return proxy_pid(GetParam()) != before;
    }));
  }
  EXPECT_TRUE(routes_to(http.text(), running));
  discovery.reset();
  ::kill(-proxy_pid(GetParam()), SIGKILL);
  start_discovery();
  EXPECT_TRUE(routes_to(http.text(), running));
  start_scheduler(0);
}

TEST_P(ProxyTest, KillWaitsForAnOpenRequest) {
  ASSERT_TRUE(deploys(main_app("v1", 1)));
  ASSERT_TRUE(answers(http.text(), "v1"));
  auto held = std::async(std::launch::async, [&] {
    return fetch(http.text(), "/held");
  });
  EXPECT_TRUE(eventually([&] {
    return std::filesystem::exists(file("holding"));
  }));
  EXPECT_EQ(deploy(main_app("v2", 1), {}).code, 0);
  EXPECT_TRUE(answers(http.text(), "v2"));
  // A whole deployment gives a premature kill the time to happen.
  EXPECT_TRUE(deploys(app("/other", "exec sleep 600") + "ports: []\n"));
  EXPECT_TRUE(explains("/web", "once balancer one has drained it"));
  touch("gate");
  EXPECT_THAT(held.get().body, testing::StartsWith("v1 "));
  EXPECT_TRUE(deploys(main_app("v2", 1)));
  EXPECT_EQ(drain_timeouts(), 0);
}

TEST_P(ProxyTest, RoutesByHostAndLongestPath) {
  for (const auto& [name, labels] : std::map<std::string, std::string>{
         {"site", "HAPROXY_0_VHOST: 'a.example,B.example'"},
         {"api", "HAPROXY_0_VHOST: a.example, HAPROXY_0_PATH: /api, "
                 "HAPROXY_0_HTTP_BACKEND_PROXYPASS_PATH: /api/"},
         {"v2", "HAPROXY_0_VHOST: a.example, HAPROXY_0_PATH: '-i /API/v2'"},
         {"any", "HAPROXY_0_VHOST: '*.example'"}})
    ASSERT_TRUE(deploys(web("/" + name, name, 1, labels)));
  EXPECT_TRUE(answers(http.text(), "v2", "/api/V2/x", "a.example"));
  EXPECT_TRUE(answers(http.text(), "site", "/", "A.example:80"));
  EXPECT_TRUE(answers(http.text(), "site", "/api", "b.example"));
  EXPECT_TRUE(answers(http.text(), "any", "/api", "c.example"));
  for (const auto& [sent, seen] : {std::pair{"/api/x?y=1", " /x?y=1"},
                                   {"/api", " /"},
                                   {"/apis", " /apis"}})
    EXPECT_THAT(
      fetch(http.text(), sent, "a.example").body,
      testing::AllOf(testing::StartsWith("api "), testing::EndsWith(seen)));
  EXPECT_EQ(fetch(http.text(), "/", "example.org").status, 503);
}

TEST_P(ProxyTest, StickyClientStaysWithItsInstance) {
  ASSERT_TRUE(
    deploys(web("/web", "v1", 3,
                "HAPROXY_0_VHOST: web.example, HAPROXY_0_STICKY: 'true'")));
  ASSERT_TRUE(routes_to(http.text(), ports_of("/web")));
  auto first = fetch(http.text());
  const std::string cookie{field_value(first.headers, "Set-Cookie")};
  for (int i = 0; i < 10; ++i)
    EXPECT_EQ(port_in(fetch(http.text(), "/", "web.example",
                            {{"Cookie", cookie.substr(0, cookie.find(';'))}})),
              port_in(first));
}

TEST_P(ProxyTest, CanaryGetsItsShareByWeight) {
  for (const auto& [name, weight] :
       {std::pair{"stable", "90"}, {"canary", "10"}})
    ASSERT_TRUE(deploys(web(std::string{"/"} + name, name, 1,
                            std::string{"HAPROXY_0_VHOST: web.example, "
                                        "HAPROXY_DEPLOYMENT_GROUP: web, "
                                        "HAPROXY_0_WEIGHT: '"}
                              + weight + "'")));
  ASSERT_TRUE(answers(http.text(), "canary"));
  auto canary = 0;
  for (int i = 0; i < 100; ++i)
    canary += fetch(http.text()).body.starts_with("canary") ? 1 : 0;
  EXPECT_NEAR(canary, 10, 7);
  ASSERT_EQ(agora({"app", "destroy", "/stable", "--wait"}).code, 0);
  EXPECT_TRUE(routes_to(http.text(), ports_of("/canary")));
}

TEST_P(ProxyTest, DeployWaitsUntilTheProxyHasTheApp) {
  ASSERT_TRUE(deploys(web("/web", "v1", 1, "HAPROXY_0_VHOST: a")));
  EXPECT_EQ(
    to_json(get("/agora/endpoints")["services"].items().at(0)["balancers"]),
    "[\"one/" + GetParam() + "\"]");
}

TEST_P(ProxyTest, JoiningADeploymentGroupLosesNoRequest) {
  const std::string host = "HAPROXY_0_VHOST: web.example";
  ASSERT_TRUE(deploys(web("/web", "v1", 1, host)));
  ASSERT_TRUE(answers(http.text(), "v1"));
  http_load load{http.text()};
  for (const auto* group : {"a", "b"})
    ASSERT_TRUE(deploys(
      web("/web", group, 1, host + ", HAPROXY_DEPLOYMENT_GROUP: " + group)));
  EXPECT_TRUE(answers(http.text(), "b"));
  EXPECT_TRUE(load.lost_nothing());
}

TEST_P(ProxyTest, BambooRulesRouteAndSurviveAFailover) {
  ASSERT_TRUE(deploys(web("/shop/web", "shop", 1, "X: y")));
  EXPECT_EQ(send("POST", "/api/services",
                 R"({"id": "/shop/web", "acl": "hdr_dom(host) -i shop"})")
              .status,
            200);
  EXPECT_TRUE(answers(http.text(), "shop", "/", "www.shop.example"));
  EXPECT_EQ(fetch(http.text(), "/", "workshop.example").status, 503);
  EXPECT_EQ(send("PUT", "/api/services//shop/web",
                 R"({"id": "/shop/web", "acl": "path_beg -i /shop"})")
              .status,
            200);
  EXPECT_TRUE(answers(http.text(), "shop", "/Shop/cart", "any.example"));
  auto refused
    = send("POST", "/api/services",
           R"({"id": "/shop/web", "acl": "path_beg /a\n  bind :1"})");
  EXPECT_EQ(refused.status, 400) << refused.body;
  start_scheduler(1);
  schedulers[0].reset();
  EXPECT_TRUE(eventually([&] {
    return send("GET", "/api/state").body.find("path_beg -i /shop")
           != std::string::npos;
  }));
  // Until discovery follows the new scheduler, it may try the old one again.
  http_response deleted;
  EXPECT_TRUE(eventually([&] {
    deleted = send("DELETE", "/api/services//shop/web");
    return deleted.status != 503;
  }));
  EXPECT_EQ(deleted.body, "null");
  EXPECT_TRUE(eventually([&] {
    return fetch(http.text(), "/shop", "any.example").status == 503;
  }));
}

TEST_P(ProxyTest, BadAppsAreLeftOutAndOthersKeepWorking) {
  ASSERT_TRUE(deploys(main_app("v1", 1)));
  ASSERT_TRUE(answers(http.text(), "v1"));
  http_load load{http.text()};
  ASSERT_FALSE(
    deploys(web("/thief", "thief", 1, "HAPROXY_0_VHOST: WEB.example")));
  ASSERT_FALSE(deploys(
    web("/bad", "bad", 1, R"(HAPROXY_0_VHOST: "bad.example\n  bind :1")")));
  EXPECT_TRUE(explains("/thief", "leaves it out: host web.example belongs to "
                                 "services/web"));
  EXPECT_TRUE(
    explains("/bad", "leaves it out: label 'HAPROXY_0_VHOST' must be"));
  EXPECT_TRUE(routes_to(http.text(), ports_of("/web")));
  ASSERT_TRUE(deploys(
    web("/bad", "good", 1, "HAPROXY_0_VHOST: bad.example, HAPROXY_0_ODD: x")));
  EXPECT_TRUE(answers(http.text(), "good", "/", "bad.example"));
  EXPECT_TRUE(explains("/bad", "'HAPROXY_0_ODD' is not supported"));
  ASSERT_FALSE(deploys(web(
    "/web", "v2", 1, "HAPROXY_0_VHOST: web.example, HAPROXY_0_BALANCE: typo")));
  EXPECT_TRUE(explains("/web", "its previous labels stay in force"));
  EXPECT_TRUE(answers(http.text(), "v2"));
  EXPECT_TRUE(load.lost_nothing());
  ASSERT_EQ(agora({"app", "destroy", "/web", "--wait"}).code, 0);
  EXPECT_TRUE(answers(http.text(), "thief"));
}

INSTANTIATE_TEST_SUITE_P(Proxies, ProxyTest,
                         testing::Values("haproxy", "nginx"),
                         [](const auto& each) {
                           return each.param;
                         });

TEST_F(DiscoveryTest, ExistingNginxGetsItsRoutesAgainAfterARestart) {
  const std::string shipped = AGORA_SOURCE_DIR "/actors/discovery/nginx/";
  std::ofstream conf{file("nginx.conf")};
  for (const auto* name : {"ndk_http_module.so", "ngx_http_lua_module.so"})
    conf << "load_module " << server("lib/nginx/modules/") << name << ";\n";
  conf << "daemon off; master_process off; pid nginx.pid; error_log stderr;\n"
       << "events {} http { access_log off;\n";
  for (const auto* kind : {"client_body", "proxy", "fastcgi", "scgi", "uwsgi"})
    conf << kind << "_temp_path temporary;\n";
  conf << "lua_package_path '" << shipped << "?.lua;"
       << server("share/lua/5.1/?.lua") << ";;';\n"
       << "init_by_lua_block { require 'agora_balancer' }\n"
       << "include " << shipped << "agora_http.conf;\n"
       << "server { listen " << http.text() << "; location / { include "
       << shipped << "agora_location.conf; } }\n"
       << "server { listen unix:" << file("nginx.sock") << "; include "
       << shipped << "agora_control.conf; } }" << std::endl;
  start_discovery({"--nginx-socket", file("nginx.sock")});
  ASSERT_EQ(deploy(main_app("v1", 2), {}).code, 0);
  ASSERT_TRUE(explains("/web", "2 of 2 instances available"));
  for (int start = 0; start < 2; ++start) {
    std::filesystem::remove(file("nginx.sock"));
    const child_process nginx{
      {server("sbin/nginx"), "-p", file(""), "-c", "nginx.conf"}};
    EXPECT_TRUE(routes_to(http.text(), ports_of("/web")));
  }
  // Otherwise the instances would wait for an nginx that has gone.
  discovery.reset();
  http_exchange({"DELETE", url() + "/agora/balancers/one", {}, {}, {}}, {});
}

} // namespace
} // namespace agora
