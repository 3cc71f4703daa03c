// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/integration/discovery/discovery_fixture.hpp"

namespace agora {
namespace {

class HaproxyTest : public DiscoveryTest {
protected:
  void make_certificate(const std::string& name) const {
    auto path = file("certificates/" + name + ".pem");
    std::filesystem::create_directory(file("certificates"));
    const std::string script
      = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 "
        "-nodes -subj /CN=web.example -keyout - >$0 && mv $0 $1";
    child_process openssl{{"sh", "-c", script, file("draft"), path}};
    ASSERT_EQ(openssl.wait(), 0) << openssl.err();
  }
};

TEST_F(HaproxyTest, NewServicesReloadWithoutLosingARequest) {
  start_discovery(haproxy_flags());
  ASSERT_TRUE(deploys(main_app("v1", 2)));
  ASSERT_TRUE(answers(service_port.text(), "v1"));
  http_load by_host{http.text()};
  http_load by_port{service_port.text()};
  auto held = std::async(std::launch::async, [&] {
    return fetch(http.text(), "/held");
  });
  EXPECT_TRUE(eventually([&] {
    return std::filesystem::exists(file("holding"));
  }));
  for (const std::string name : {"a", "b", "c"}) {
    EXPECT_TRUE(deploys(web("/" + name, name, 1, "HAPROXY_0_VHOST: " + name)));
    EXPECT_TRUE(answers(http.text(), name, "/", name));
  }
  // The held request is in an old worker now.
  EXPECT_EQ(deploy(main_app("v2", 2), {}).code, 0);
  EXPECT_TRUE(answers(http.text(), "v2"));
  EXPECT_TRUE(eventually([&] {
    return tasks_of("/web").size() == 3;
  }));
  touch("gate");
  EXPECT_EQ(held.get().status, 200);
  EXPECT_TRUE(deploys(main_app("v2", 2)));
  EXPECT_GE(metric("haproxy_reloads_total"), 3);
  EXPECT_EQ(drain_timeouts(), 0);
  EXPECT_TRUE(by_host.lost_nothing());
  EXPECT_TRUE(by_port.lost_nothing());
}

TEST_F(HaproxyTest, TcpPortBalancesBySourceAndRefusesOtherNetworks) {
  const reserved_address closed;
  start_discovery({"--haproxy"});
  ASSERT_TRUE(deploys(web("/closed", "closed", 1,
                          "HAPROXY_0_MODE: tcp, "
                          "HAPROXY_0_BACKEND_NETWORK_ALLOWED_ACL: 192.0.2.0/24",
                          port_of(closed))));
  ASSERT_TRUE(deploys(web("/web", "v1", 3,
                          "HAPROXY_0_MODE: tcp, HAPROXY_0_BALANCE: source",
                          port_of(service_port))));
  ASSERT_TRUE(eventually([&] {
    return get("/agora/endpoints")["services"]
             .items()
             .back()["balancers"]
             .items()
             .size()
           == 1;
  }));
  auto first = fetch(service_port.text());
  EXPECT_EQ(first.status, 200);
  for (int i = 0; i < 6; ++i)
    EXPECT_EQ(fetch(service_port.text()).body, first.body);
  EXPECT_THAT(fetch(closed.text()).body,
              testing::Not(testing::HasSubstr("connect to")));
  EXPECT_EQ(fetch(closed.text()).status, 0);
}

TEST_F(HaproxyTest, TerminatesTlsAndLeavesOutBadAndMissingCertificates) {
  const reserved_address https;
  make_certificate("web");
  touch("certificates/README");
  start_discovery({"--haproxy", "--http-listen", http.text(), "--https-listen",
                   https.text(), "--certificates", file("certificates")});
  // A verdict waits only for the balancers that the scheduler knows.
  ASSERT_TRUE(eventually([&] {
    return !get("/agora/endpoints")["balancers"].items().empty();
  }));
  ASSERT_FALSE(
    deploys(web("/own", "own", 1, "HAPROXY_0_SSL_CERT: /etc/ssl/own.pem",
                port_of(service_port))));
  ASSERT_TRUE(deploys(web("/web", "v1", 1,
                          "HAPROXY_0_VHOST: web.example, HAPROXY_0_USE_HSTS: "
                          "'true', HAPROXY_0_REDIRECT_TO_HTTPS: 'true'")));
  EXPECT_TRUE(answers("https://" + https.text(), "v1"));
  EXPECT_NE(field_value(fetch("https://" + https.text()).headers,
                        "Strict-Transport-Security"),
            "");
  EXPECT_EQ(field_value(fetch(http.text(), "/a?b").headers, "Location"),
            "https://web.example:" + port_of(https) + "/a?b");
  EXPECT_TRUE(explains("/own", "leaves it out: HAProxy rejects it"));
  make_certificate("own");
  EXPECT_TRUE(answers("https://" + service_port.text(), "own"));
}

TEST_F(HaproxyTest, TakenPortIsReportedAndBoundOnceItIsFree) {
  const reserved_address taken;
  auto other = tcp_listen("127.0.0.1", std::stoi(port_of(taken)));
  ASSERT_TRUE(other);
  start_discovery(haproxy_flags());
  // A verdict waits only for the balancers that the scheduler knows.
  ASSERT_TRUE(eventually([&] {
    return !get("/agora/endpoints")["balancers"].items().empty();
  }));
  ASSERT_FALSE(deploys(web("/late", "late", 1, "X: y", port_of(taken))));
  ASSERT_TRUE(deploys(main_app("v1", 1)));
  ASSERT_FALSE(deploys(web("/twin", "twin", 1, "X: y", port_of(service_port))));
  EXPECT_TRUE(
    explains("/late", "leaves it out: port " + port_of(taken) + " is taken"));
  EXPECT_TRUE(explains("/twin", "belongs to services/web"));
  EXPECT_TRUE(answers(service_port.text(), "v1"));
  other->socket = owned_socket{};
  EXPECT_TRUE(answers(taken.text(), "late"));
  ASSERT_EQ(agora({"app", "destroy", "/web", "--wait"}).code, 0);
  EXPECT_TRUE(answers(service_port.text(), "twin"));
}

TEST_F(HaproxyTest,
       ExistingHaproxyKeepsItsOwnProxiesAndIsRepairedAfterARestart) {
  const reserved_address own;
  std::ofstream{file("site.cfg")}
    << "listen own\n mode http\n timeout client 9s\n bind " << own.text()
    << "\n http-request return status 200 content-type text/plain string 'own "
       "'\n";
  start_discovery({"--haproxy-socket", file("master.sock"), "--haproxy-config",
                   file("agora.cfg"), "--http-listen", http.text()});
  ASSERT_TRUE(eventually([&] {
    return std::filesystem::exists(file("agora.cfg"));
  }));
  std::unique_ptr<child_process> haproxy;
  for (const auto* name : {"v1", "v2"}) {
    haproxy = std::make_unique<child_process>(std::vector<std::string>{
      "/usr/sbin/haproxy", "-W", "-S", file("master.sock"), "-f",
      file("site.cfg"), "-f", file("agora.cfg")});
    ASSERT_TRUE(deploys(main_app(name, 2)));
    EXPECT_TRUE(routes_to(http.text(), ports_of("/web")));
    EXPECT_TRUE(answers(own.text(), "own"));
    if (name == std::string{"v1"}) {
      haproxy->signal(SIGTERM);
      haproxy->wait();
    }
  }
  EXPECT_EQ(agora({"app", "destroy", "/web", "--wait"}).code, 0);
}

} // namespace
} // namespace agora
