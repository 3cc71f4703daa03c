// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/integration/services/services_fixture.hpp"

namespace agora {
namespace {

using testing::HasSubstr;

/// Redis as a resident app, with one key stored.
class ResidentTest : public ServicesTest {
protected:
  void SetUp() override {
    agent_flags.insert(agent_flags.end(), {"--volume-retention", "0s"});
    ServicesTest::SetUp();
    auto deployed = deploy(redis(64));
    ASSERT_EQ(deployed.code, 0) << deployed.err;
    ASSERT_EQ(ask({"set", "key", "kept"}), "OK\n");
    auto task = *tasks_of("/db").begin();
    volume = task.substr(0, task.rfind("._app")) + ".0";
    home
      = std::filesystem::exists(file("one/volumes/services")) ? "one" : "two";
  }

  static std::string redis(int mem) {
    return "id: db\ncpus: 0.5\nbackoffSeconds: 0\nmem: " + std::to_string(mem)
           + R"(
cmd: exec )" AGORA_SERVERS
             R"(/bin/redis-server --bind 127.0.0.1 --port $PORT0 --dir data
  --appendonly yes --appendfsync always --pidfile pid
env: {LD_LIBRARY_PATH: )" AGORA_SERVER_LIBRARIES R"(}
healthChecks: [{protocol: TCP, delaySeconds: 0, intervalSeconds: 0.1}]
container: {volumes: [{containerPath: data, persistent: {size: 100}}]})";
  }

  std::string ask(const std::vector<std::string>& command) const {
    auto tasks = get("/v2/apps/db/tasks")["tasks"].items();
    if (tasks.empty())
      return {};
    std::vector<std::string> words{
      "env",
      std::string{"LD_LIBRARY_PATH="} + AGORA_SERVER_LIBRARIES,
      std::string{AGORA_SERVERS} + "/bin/redis-cli",
      "-h",
      "127.0.0.1",
      "-p",
      to_json(tasks[0]["ports"].items().at(0))};
    words.insert(words.end(), command.begin(), command.end());
    child_process client{words};
    client.wait();
    return client.out();
  }

  /// As the host numbers it; Redis itself knows only its namespace's number.
  pid_t redis_pid() {
    std::smatch found;
    auto listed = agora({"--output", "json", "top", "--interval", "100ms"}).out;
    return std::regex_search(listed, found, std::regex{R"("pid": (\d+))"})
             ? std::stoi(found[1])
             : 0;
  }

  /// Kills Redis while `down` has something else down, until `up`.
  void expect_data_survives(const std::function<void()>& down,
                            const std::function<void()>& up) {
    auto pid = redis_pid();
    ASSERT_GT(pid, 0);
    down();
    ::kill(pid, SIGKILL);
    up();
    EXPECT_TRUE(eventually([&] {
      auto now = redis_pid();
      return now != 0 && now != pid && ask({"get", "key"}) == "kept\n";
    }))
      << agora({"explain", "app", "/db"}).out;
    EXPECT_EQ(count("reservations"), 1u);
  }

  size_t count(const std::string& list) {
    return (*parse_json(agora({list, "--output", "json"}).out))[list]
      .items()
      .size();
  }

  size_t files_in_volumes() const {
    size_t files = 0;
    std::error_code ignored;
    for (std::filesystem::recursive_directory_iterator
           at{file(home + "/volumes"), ignored},
         end;
         at != end; at.increment(ignored))
      files += at->is_regular_file(ignored) ? 1 : 0;
    return files;
  }

  std::string home;
  std::string volume;
};

TEST_F(ResidentTest, DataSurvivesKillOfTaskAgentSchedulerAndLeader) {
  expect_data_survives([] {}, [] {});
  expect_data_survives(
    [&] {
      kill_agent(home);
    },
    [&] {
      start_agent_with_ports(home);
    });
  expect_data_survives(
    [&] {
      schedulers[0]->signal(SIGKILL);
      schedulers[0]->wait();
    },
    [&] {
      start_scheduler(0);
    });
  expect_data_survives(
    [&] {
      kill_master();
    },
    [&] {
      start_master();
    });
}

TEST_F(ResidentTest, DataSurvivesUpgradeScalingAndAResizedVolume) {
  ASSERT_EQ(deploy(redis(96)).code, 0);
  EXPECT_THAT(agora({"reservations"}).out, HasSubstr("mem 96"));
  EXPECT_EQ(ask({"get", "key"}), "kept\n");
  ASSERT_EQ(agora({"app", "scale", "/db", "0", "--wait"}).code, 0);
  auto resized
    = agora({"volume", "resize", id_of_agent(home), volume, "--size", "50"});
  EXPECT_EQ(resized.code, 0) << resized.err;
  EXPECT_THAT(resized.out, HasSubstr(" to 50 MiB"));
  ASSERT_EQ(agora({"app", "scale", "/db", "1", "--wait"}).code, 0);
  EXPECT_EQ(ask({"get", "key"}), "kept\n");
}

TEST_F(ResidentTest, DrainStopsItUntilItsAgentIsReactivated) {
  ASSERT_EQ(agora({"drain", id_of_agent(home), "--wait"}).code, 0);
  EXPECT_THAT(agora({"explain", "app", "/db"}).out,
              HasSubstr(id_of_agent(home)));
  ASSERT_EQ(agora({"reactivate", id_of_agent(home)}).code, 0);
  ASSERT_TRUE(reaches("/db", "tasksHealthy", 1));
  EXPECT_EQ(ask({"get", "key"}), "kept\n");
}

TEST_F(ResidentTest, OnlyWipeAndDeletionRemoveData) {
  auto task = *tasks_of("/db").begin();
  auto refused = agora({"volume", "destroy", id_of_agent(home), volume});
  EXPECT_THAT(refused.err, HasSubstr("is mounted by"));
  ASSERT_EQ(agora({"app", "wipe", "/db", task}).code, 0);
  EXPECT_TRUE(eventually([&] {
    return ask({"exists", "key"}) == "0\n" && count("volumes") == 1;
  }));
  ASSERT_EQ(agora({"app", "destroy", "/db", "--wait"}).code, 0);
  EXPECT_TRUE(eventually([&] {
    return count("reservations") == 0 && files_in_volumes() == 0;
  }));
}

TEST_F(ResidentTest, ExplainSaysThatAnOperatorDestroyedItsVolume) {
  ASSERT_EQ(agora({"app", "scale", "/db", "0", "--wait"}).code, 0);
  ASSERT_EQ(agora({"volume", "destroy", id_of_agent(home), volume}).code, 0);
  ASSERT_EQ(agora({"app", "scale", "/db", "1"}).code, 0);
  EXPECT_TRUE(eventually([&] {
    return agora({"explain", "app", "/db"}).out.find("has lost a volume")
           != std::string::npos;
  }));
}

TEST_F(ResidentTest, RollbackOfTheCreationKeepsTheVolumes) {
  // The longest id that an app may have.
  auto id = "/g/" + std::string(63, 'a') + "/" + std::string(63, 'b') + "/"
            + std::string(63, 'c') + "/ddddd";
  auto stuck = deploy(app(id, "exec sleep 600") + R"(instances: 2
constraints: [[hostname, UNIQUE]]
container: {volumes: [{containerPath: data, persistent: {size: 1}}]})",
                      {});
  ASSERT_EQ(stuck.code, 0) << stuck.err;
  ASSERT_TRUE(reaches(id, "tasksRunning", 1));
  http_exchange({"DELETE",
                 url() + "/v2/deployments/"
                   + get("/v2/deployments").items().at(0)["id"].text(),
                 {},
                 {},
                 {}},
                {});
  EXPECT_TRUE(reaches(id, "instances", 0));
  EXPECT_TRUE(reaches(id, "tasksRunning", 0));
  EXPECT_EQ(count("volumes"), 2u);
  ASSERT_EQ(agora({"app", "destroy", id, "--force", "--wait"}).code, 0);
  EXPECT_TRUE(eventually([&] {
    return count("reservations") == 1;
  }));
}

TEST_F(ResidentTest, PodContainersShareTheirVolume) {
  auto deployed = deploy(R"(id: pod
volumes: [{name: both, persistent: {size: 1}}]
containers:
  - name: writer
    resources: {cpus: 0.1, mem: 16}
    exec: {command: {shell: echo x >> out/lines; exec sleep 600}}
    volumeMounts: [{name: both, mountPath: out}]
  - name: reader
    resources: {cpus: 0.1, mem: 16}
    exec: {command: {shell: "while sleep 0.05; do cp in/lines )"
                         + file("seen") + R"(; done"}}
    volumeMounts: [{name: both, mountPath: in}])");
  ASSERT_EQ(deployed.code, 0) << deployed.err;
  EXPECT_TRUE(eventually([&] {
    return contents(file("seen")) == "x\n";
  }));
  ASSERT_EQ(agora({"app", "restart", "/pod", "--wait"}).code, 0);
  EXPECT_TRUE(eventually([&] {
    return contents(file("seen")) == "x\nx\n";
  }));
}

} // namespace
} // namespace agora
