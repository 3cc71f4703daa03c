// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/integration/discovery/discovery_fixture.hpp"

namespace agora {

namespace {

using testing::HasSubstr;

class RootTest : public DiscoveryTest {
protected:
  RootTest() {
    is_root = true;
  }

  /// Tasks outlive every node.
  void TearDown() override {
    if (HasFailure())
      std::cerr << agora({"frameworks", "--tree"}).out
                << agora({"tasks", "--all"}).out
                << contents(file("services.log"));
    for (const auto* name : {"search", "ads"})
      agora({"tenant", "remove", name, "--recursive"});
    DiscoveryTest::TearDown();
    kill_tasks();
  }

  testing::AssertionResult does(const std::vector<std::string>& words) {
    auto outcome = agora(words);
    return testing::AssertionResult{outcome.code == 0} << outcome.out
                                                       << outcome.err;
  }

  testing::AssertionResult deploys_in(const std::string& tenant,
                                      const std::string& definition,
                                      const char* kind = "app") {
    std::ofstream{file("definition")} << definition;
    return does({"--tenant", tenant, kind, "deploy", file("definition"),
                 "--wait", "--wait-timeout", "50s"});
  }

  /// An app at NAME.example, without a service port on this machine.
  std::string site(const std::string& name, const std::string& host) const {
    return web("/web", name, 2, "HAPROXY_0_VHOST: " + host + ".example");
  }

  /// The processes in this test's sandboxes, each with its environment.
  std::map<pid_t, std::string> processes() const {
    std::map<pid_t, std::string> found;
    std::error_code ignored;
    for (const auto& one :
         std::filesystem::directory_iterator{"/proc", ignored})
      if (std::filesystem::read_symlink(one.path() / "cwd", ignored)
            .string()
            .starts_with(file("")))
        found[std::stoi(one.path().filename())]
          = contents(one.path() / "environ");
    return found;
  }

  void kill_tasks() const {
    for (const auto& [pid, environment] : processes())
      if (environment.find("AGORA_TASK_ID=") != std::string::npos)
        ::kill(pid, SIGKILL);
  }

  testing::AssertionResult signals(const std::string& path, int signal) const {
    auto count = 0;
    for (const auto& [pid, environment] : processes())
      if (environment.find("AGORA_MANAGED_PATH=" + path + '\0')
            != std::string::npos
          && contents("/proc/" + std::to_string(pid) + "/comm")
               != "agora-shim\n")
        count += ::kill(pid, signal) == 0 ? 1 : 0;
    return testing::AssertionResult{count > 0} << path << " has no process";
  }

  json_value framework(const std::string& path) {
    auto all = parse_json(agora({"frameworks", "--output", "json"}).out);
    auto listed = all ? all->take("frameworks") : json_value{};
    for (const auto& one : listed.items())
      if (one["lineage"]["path"].text() == path)
        return one;
    return {};
  }

  testing::AssertionResult is_back(const std::string& path, int restarts) {
    json_value seen;
    return testing::AssertionResult{eventually([&] {
             seen = framework(path);
             auto count = seen["restarts"].is<double>()
                            ? to_json(seen["restarts"])
                            : seen["restarts"].text();
             return seen["state"].text() == "connected"
                    && std::stoi("0" + count) >= restarts
                    && agora({"explain", "framework", path})
                           .out.find("instance:")
                         == std::string::npos;
           })}
           << to_json(seen);
  }

  /// Asked through the root.
  std::set<std::string> instances_in(const std::string& tenant) const {
    std::set<std::string> ids;
    EXPECT_TRUE(eventually([&] {
      auto listed = get("/tenants/" + tenant + "/v2/apps/web/tasks");
      for (const auto& task : listed["tasks"].items())
        ids.insert(task["id"].text());
      return !ids.empty();
    }));
    return ids;
  }

  /// A durable batch of four jobs that wait for the gate, two at a time.
  std::string batch() const {
    std::ofstream jobs{file("jobs")};
    for (int i = 0; i < 4; ++i)
      jobs << "echo " << i << " >> " << file("started") << "; "
           << test::wait_for_gate(file("gate"), "0.05") << "\n";
    return "id: crawler\nmem: 32\n" + room_for_sanitizers + "args: ["
           + program("agora")
           + ", batch, --cpus, '0.1', --mem, '16', --parallelism, '2', "
           + file("jobs") + "]\n";
  }

  void build_tree() {
    ASSERT_TRUE(does({"tenant", "create", "search", "--guarantee",
                      "cpus:2;mem:768", "--limit", "cpus:4"}));
    ASSERT_TRUE(does({"tenant", "create", "ads"}));
    ASSERT_TRUE(
      does({"tenant", "create", "search/ranking", "--limit", "cpus:0.3"}));
    ASSERT_TRUE(deploys_in("search/ranking", site("ranking", "web")));
    ASSERT_TRUE(deploys_in("ads", site("ads", "ads")));
    ASSERT_TRUE(deploys_in("search", batch(), "framework"));
    ASSERT_TRUE(eventually([&] {
      return starts() == 2;
    }));
  }

  const std::vector<std::string> managed{"search/ranking", "search/crawler",
                                         "search", "ads"};
};

TEST_F(RootTest, NoSchedulerFaultCostsARequestAnInstanceOrAJob) {
  start_discovery(haproxy_flags());
  ASSERT_NO_FATAL_FAILURE(build_tree());
  ASSERT_TRUE(answers(http.text(), "ranking"));
  ASSERT_TRUE(answers(http.text(), "ads", "/", "ads.example"));
  auto before = std::pair{instances_in("search/ranking"), instances_in("ads")};
  http_load load{http.text()};
  for (const auto& path : managed) {
    ASSERT_TRUE(signals(path, SIGKILL));
    ASSERT_TRUE(is_back(path, 1));
  }
  for (const auto& path : managed)
    ASSERT_TRUE(signals(path, SIGKILL));
  schedulers[0].reset();
  kill_master();
  start_master();
  start_scheduler(0);
  for (const auto& path : managed)
    ASSERT_TRUE(is_back(path, 2));
  // It would end a batch that is not managed.
  ASSERT_TRUE(signals("search/crawler", SIGTERM));
  ASSERT_TRUE(is_back("search/crawler", 3));
  ASSERT_TRUE(does({"framework", "restart", "search", "--wait"}));
  EXPECT_EQ(std::pair(instances_in("search/ranking"), instances_in("ads")),
            before);
  // Discovery has followed the tenant, and drains its instances.
  ASSERT_TRUE(
    does({"tenant", "update", "search/ranking", "--limit", "cpus:1"}));
  ASSERT_TRUE(deploys_in("search/ranking", site("better", "web")));
  EXPECT_TRUE(answers(http.text(), "better"));
  EXPECT_TRUE(load.lost_nothing());
  open_gate();
  EXPECT_TRUE(eventually([&] {
    return get("/tenants/search/v2/apps/crawler")["message"].text().ends_with(
      "does not exist");
  }));
  auto started = contents(file("started"));
  std::ranges::sort(started);
  EXPECT_EQ(started, "\n\n\n\n0123");
}

TEST_F(RootTest, EverythingComesBackAfterAPowerCut) {
  ASSERT_NO_FATAL_FAILURE(build_tree());
  schedulers[0].reset();
  kill_master();
  for (const auto* name : {"one", "two"})
    kill_agent(name);
  kill_tasks();
  start_master();
  for (const auto* name : {"one", "two"})
    start_agent_with_ports(name);
  start_scheduler(0);
  start_discovery(haproxy_flags());
  for (const auto& path : {"search", "search/ranking", "ads"})
    EXPECT_TRUE(is_back(path, 1));
  EXPECT_TRUE(answers(http.text(), "ranking"));
  EXPECT_TRUE(answers(http.text(), "ads", "/", "ads.example"));
  EXPECT_TRUE(eventually([&] {
    return starts() == 4;
  }));
}

TEST_F(RootTest, TenantsKeepTheirHostNamesAndAreRemovedOnlyOnPurpose) {
  start_discovery(haproxy_flags());
  ASSERT_NO_FATAL_FAILURE(build_tree());
  ASSERT_TRUE(answers(http.text(), "ranking"));
  ASSERT_FALSE(deploys_in("search", site("thief", "web")));
  EXPECT_TRUE(eventually([&] {
    return agora({"endpoints"}).out.find("belongs to search.ranking/web")
           != std::string::npos;
  }));
  EXPECT_THAT(fetch(url(), "/metrics/prometheus", "localhost").body,
              testing::ContainsRegex(
                "agora_framework_subscribed[^ ]*search/crawler[^ ]* 1"));
  EXPECT_THAT(
    agora({"tenant", "create", "search/big", "--guarantee", "cpus:2"}).err,
    HasSubstr("would exceed its own by cpus:0.3"));
  EXPECT_THAT(agora({"tenant", "create", "ads"}).err,
              HasSubstr("exists already"));
  EXPECT_EQ(agora({"--tenant", "ads", "teardown", "search/crawler"}).code, 4);
  EXPECT_THAT(agora({"teardown", "ads"}).err, HasSubstr("--recursive"));
  auto refused = agora({"tenant", "remove", "search"});
  EXPECT_EQ(refused.code, 1);
  EXPECT_THAT(refused.out, testing::AllOf(HasSubstr("search/crawler"),
                                          HasSubstr("search/ranking")));
  ASSERT_TRUE(does({"tenant", "remove", "search/ranking", "--recursive"}));
  EXPECT_TRUE(answers(http.text(), "thief"));
  EXPECT_EQ(fetch(url(), "/tenants/search/ranking/v2/apps", "localhost").status,
            404);
}

TEST_F(RootTest, CrashingAndHangingSchedulersAreReplacedAndKeepTheirTasks) {
  ASSERT_TRUE(does({"tenant", "create", "search"}));
  auto good = batch()
              + "failover: {reconnectTimeoutSeconds: "
                "1}\ntaskKillGracePeriodSeconds: 0.1\n";
  ASSERT_TRUE(deploys_in("search", good, "framework"));
  ASSERT_TRUE(eventually([&] {
    return starts() == 2;
  }));
  ASSERT_TRUE(signals("search/crawler", SIGSTOP));
  ASSERT_TRUE(is_back("search/crawler", 1));
  std::ofstream{file("broken")}
    << "id: crawler\ncmd: echo no such table >&2; exit 3\n";
  ASSERT_TRUE(
    does({"--tenant", "search", "framework", "deploy", file("broken")}));
  std::string said;
  EXPECT_TRUE(eventually([&] {
    said = agora({"explain", "framework", "search/crawler"}).out;
    return said.find("error output: no such table") != std::string::npos
           && said.find("backing off") != std::string::npos;
  }))
    << said;
  ASSERT_TRUE(
    does({"--tenant", "search", "app", "rollback", "crawler", "--wait"}));
  EXPECT_EQ(starts(), 2);
  open_gate();
  EXPECT_TRUE(eventually([&] {
    return framework("search/crawler").is_null();
  }));
  EXPECT_EQ(starts(), 4);
}

} // namespace

} // namespace agora
