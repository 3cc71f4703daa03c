// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/integration/services/services_fixture.hpp"

#include <future>
#include <regex>

namespace agora {

/// wrk against one address, with keep-alive and without.
class http_load {
public:
  explicit http_load(const std::string& address) {
    for (const auto* connection : {"keep-alive", "close"})
      runs_.push_back(std::make_unique<child_process>(std::vector<std::string>{
        "wrk", "-t1", "-c4", "-d10m", "--timeout", "60s", "-H",
        "Host: web.example", "-H", std::string{"Connection: "} + connection,
        "http://" + address + "/"}));
  }

  /// Ends the load.
  testing::AssertionResult lost_nothing() {
    std::string all;
    auto has_run = true;
    for (auto& run : runs_) {
      run->signal(SIGINT);
      has_run = run->wait() == 0 && has_run
                && std::regex_search(run->out(),
                                     std::regex{"[1-9][0-9]* requests in"});
      all += run->out() + run->err();
    }
    return testing::AssertionResult{
             has_run
             && !std::regex_search(all, std::regex{"Socket errors|Non-2xx"})}
           << all;
  }

private:
  std::vector<std::unique_ptr<child_process>> runs_;
};

/// A cluster with the service framework, and `agorad discovery`.
class DiscoveryTest : public ServicesTest {
protected:
  using ports = std::set<std::string>;

  void TearDown() override {
    touch("gate");
    ServicesTest::TearDown();
    if (discovery) {
      discovery->signal(SIGTERM);
      EXPECT_EQ(discovery->wait(), 0);
    }
    // Proxies outlive kill -9 of discovery.
    for (const auto* proxy : {"haproxy", "nginx"})
      if (auto pid = proxy_pid(proxy); pid > 1 && !discovery)
        ::kill(-pid, SIGKILL);
    if (HasFailure())
      for (const auto* log : {"discovery.log", "discovery/haproxy/proxy.log",
                              "discovery/nginx/proxy.log"})
        std::cerr << log << ":\n" << contents(file(log));
  }

  static std::string server(const std::string& path) {
    return AGORA_SERVERS "/usr/" + path;
  }

  static std::string port_of(const reserved_address& address) {
    return address.text().substr(address.text().find(':') + 1);
  }

  std::vector<std::string> haproxy_flags() const {
    return {"--haproxy", "--http-listen", http.text()};
  }

  /// Without flags, with those of the last time.
  void start_discovery(const std::vector<std::string>& flags = {}) {
    if (!flags.empty())
      flags_ = flags;
    std::vector<std::string> words{program("agorad"), "discovery",
                                   "--services",      url(0) + "," + url(1),
                                   "--name",          "one",
                                   "--listen",        api.text(),
                                   "--work-dir",      file("discovery"),
                                   "--log-file",      file("discovery.log")};
    words.insert(words.end(), flags_.begin(), flags_.end());
    discovery = std::make_unique<child_process>(std::move(words));
  }

  testing::AssertionResult is_ready() {
    http_response last;
    return testing::AssertionResult{eventually([&] {
             last = fetch(api.text(), "/status", "localhost");
             return last.status == 200;
           })}
           << last.body;
  }

  pid_t proxy_pid(const std::string& proxy) const {
    return std::atoi(contents(file("discovery/" + proxy + "/process")).c_str());
  }

  /// An app that answers with `name`. Its service port is `port`, or none.
  std::string web(const std::string& id, const std::string& name, int instances,
                  const std::string& labels,
                  const std::string& port = "0") const {
    return app(id, "exec /usr/bin/python3 " AGORA_SOURCE_DIR
                   "/tests/integration/discovery/web_server.py "
                     + file("") + " " + name)
           // It has a thread for each idle connection of a proxy.
           + "resourceLimits: {mem: 256}\ninstances: "
           + std::to_string(instances) + "\nlabels: {HAPROXY_0_PORT: '" + port
           + "', " + labels
           + "}\nhealthChecks: [{protocol: HTTP, path: /health, "
             "intervalSeconds: "
             "0.1, timeoutSeconds: 20, maxConsecutiveFailures: 0}]\n";
  }

  /// /web at web.example and at `service_port`.
  std::string main_app(const std::string& name, int instances) const {
    return web("/web", name, instances, "HAPROXY_0_VHOST: web.example",
               port_of(service_port));
  }

  testing::AssertionResult deploys(const std::string& definition) {
    auto outcome = deploy(definition);
    return testing::AssertionResult{outcome.code == 0} << outcome.err;
  }

  /// The status is 0 without an answer.
  static http_response fetch(const std::string& address,
                             const std::string& path = "/",
                             const std::string& host = "web.example",
                             http_fields headers = {}) {
    headers.emplace_back("Host", host);
    http_client_options options;
    options.verify_certificate = false;
    options.timeout = std::chrono::seconds{120};
    auto base = address.starts_with("http") ? address : "http://" + address;
    auto answer = http_exchange({"GET", base + path, headers, {}, {}}, options);
    return answer ? *answer : http_response{0, {}, text_of(answer.error())};
  }

  static testing::AssertionResult
  answers(const std::string& address, const std::string& start,
          const std::string& path = "/",
          const std::string& host = "web.example") {
    http_response last;
    return testing::AssertionResult{eventually([&] {
             last = fetch(address, path, host);
             return last.status == 200 && last.body.starts_with(start + " ");
           })}
           << host << path << ": " << last.status << " " << last.body;
  }

  ports ports_of(const std::string& id) const {
    ports all;
    auto listed = get("/v2/apps" + id + "/tasks", schedulers[0] ? 0 : 1);
    for (const auto& task : listed["tasks"].items())
      all.insert(to_json(task["ports"].items().at(0)));
    return all;
  }

  static std::string port_in(const http_response& response) {
    std::string name;
    std::string port;
    std::istringstream{response.body} >> name >> port;
    return response.status == 200 ? port : std::to_string(response.status);
  }

  /// Waits until a series of requests reaches exactly these instances.
  static testing::AssertionResult routes_to(const std::string& address,
                                            const ports& wanted) {
    ports seen;
    return testing::AssertionResult{eventually([&] {
             seen.clear();
             for (size_t i = 0; i < 6 * wanted.size(); ++i)
               seen.insert(port_in(fetch(address)));
             return seen == wanted;
           })}
           << testing::PrintToString(seen) << " for "
           << testing::PrintToString(wanted);
  }

  testing::AssertionResult explains(const std::string& id,
                                    const std::string& text) {
    std::string said;
    return testing::AssertionResult{eventually([&] {
             said = agora({"explain", "app", id}).out;
             return said.find(text) != std::string::npos;
           })}
           << said;
  }

  double metric(const std::string& name) const {
    auto all = fetch(api.text(), "/metrics", "localhost").body;
    auto key = "\nagora_discovery_" + name + " ";
    auto at = all.find(key);
    return at != std::string::npos ? std::stod(all.substr(at + key.size()))
                                   : -1;
  }

  double drain_timeouts(size_t scheduler = 0) const {
    return get("/metrics",
               scheduler)["counters"]["agora_services_drain_timeouts_total"]
                         ["count"]
                           .number();
  }

  /// Scales, upgrades and fails a health check of /web under load.
  void expect_planned_changes_lose_nothing(const std::string& address) {
    ASSERT_TRUE(deploys(main_app("v1", 2)));
    ASSERT_TRUE(routes_to(address, ports_of("/web")));
    http_load load{address};
    for (const auto& [name, count] :
         {std::pair{"v1", 4}, {"v1", 2}, {"v2", 3}}) {
      ASSERT_TRUE(deploys(main_app(name, count)));
      ASSERT_TRUE(routes_to(address, ports_of("/web")));
    }
    auto healthy = ports_of("/web");
    auto sick = "sick-" + healthy.extract(healthy.begin()).value();
    touch(sick);
    EXPECT_TRUE(routes_to(address, healthy));
    std::filesystem::remove(file(sick));
    EXPECT_TRUE(routes_to(address, ports_of("/web")));
    EXPECT_TRUE(load.lost_nothing());
    EXPECT_EQ(drain_timeouts(), 0);
  }

  /// kill -9 of discovery and of the scheduler, each during an upgrade, and of
  /// both together.
  void expect_control_plane_faults_lose_nothing(const std::string& address) {
    ASSERT_TRUE(deploys(main_app("v1", 2)));
    ASSERT_TRUE(routes_to(address, ports_of("/web")));
    start_scheduler(1);
    http_load load{address};
    discovery.reset();
    ASSERT_EQ(deploy(main_app("v2", 2), {}).code, 0);
    ASSERT_TRUE(explains("/web", " balancer one"));
    schedulers[0].reset();
    ASSERT_TRUE(explains("/web", " balancer one"));
    start_discovery();
    ASSERT_TRUE(deploys(main_app("v2", 2)));
    auto running = ports_of("/web");
    ASSERT_TRUE(routes_to(address, running));
    EXPECT_EQ(drain_timeouts(1), 0);
    schedulers[1].reset();
    discovery.reset();
    start_discovery();
    ASSERT_TRUE(is_ready());
    EXPECT_EQ(metric("sources_down"), 1);
    EXPECT_TRUE(routes_to(address, running));
    start_scheduler(0);
    ASSERT_TRUE(deploys(main_app("v3", 3)));
    EXPECT_TRUE(routes_to(address, ports_of("/web")));
    EXPECT_TRUE(load.lost_nothing());
  }

  reserved_address api;
  reserved_address http;
  reserved_address service_port;
  std::unique_ptr<child_process> discovery;

private:
  std::vector<std::string> flags_;
};

} // namespace agora
