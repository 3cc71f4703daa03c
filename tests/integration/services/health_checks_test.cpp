// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/integration/services/services_fixture.hpp"

namespace agora {
namespace {

TEST_F(ServicesTest, CommandCheckWithoutALimitRecoversAcrossAnAgentRestart) {
  touch("ok");
  auto deployed = deploy(app("web", "echo task; exec sleep 600")
                         + "env: {OK: " + file("ok") + R"(}
healthChecks:
  - {protocol: COMMAND, command: {value: echo check; test -f $OK}, delaySeconds: 0,
     intervalSeconds: 0.05, maxConsecutiveFailures: 0}
)");
  ASSERT_EQ(deployed.code, 0) << deployed.err;
  auto tasks = tasks_of("/web");
  for (const auto* name : {"one", "two"}) {
    kill_agent(name);
    start_agent_with_ports(name);
  }
  std::filesystem::remove(file("ok"));
  EXPECT_TRUE(reaches("/web", "tasksUnhealthy", 1));
  touch("ok");
  EXPECT_TRUE(reaches("/web", "tasksHealthy", 1));
  EXPECT_EQ(tasks_of("/web"), tasks);
  EXPECT_EQ(agora({"app", "logs", "web"}).out, "task\n");
}

TEST_F(ServicesTest, TaskOfAnOlderVersionIsReplacedWhenItsHttpCheckFails) {
  touch("ok");
  ASSERT_EQ(
    deploy(
      app("web", web_server())
      + "healthChecks: [{path: /ok, intervalSeconds: 0.05}, {protocol: TCP}]")
      .code,
    0);
  auto first = *tasks_of("/web").begin();
  ASSERT_EQ(agora({"app", "scale", "web", "2", "--wait"}).code, 0);
  schedulers[0]->signal(SIGKILL);
  schedulers[0]->wait();
  start_scheduler(0);
  std::filesystem::remove(file("ok"));
  EXPECT_TRUE(eventually([&] {
    return !tasks_of("/web").contains(first);
  }));
  EXPECT_EQ(get("/v2/apps/web")["app"]["lastTaskFailure"]["message"].text(),
            "health check failed: HTTP status 404");
  touch("ok");
  EXPECT_TRUE(reaches("/web", "tasksHealthy", 2));
}

TEST_F(ServicesTest, HttpsHealthAndReadinessChecksAcceptAnyCertificate) {
  auto deployed
    = deploy(app("web", "openssl req -x509 -newkey ed25519 -nodes -subj "
                        "/CN=other -keyout key -out cert"
                        " && exec openssl s_server -www -key key -cert cert "
                        "-accept 127.0.0.1:$PORT0")
             + R"(healthChecks: [{protocol: MESOS_HTTPS, delaySeconds: 0}]
readinessChecks: [{protocol: HTTPS, portName: default, intervalSeconds: 0.1}]
)");
  EXPECT_EQ(deployed.code, 0) << deployed.err;
}

} // namespace
} // namespace agora
