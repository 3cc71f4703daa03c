// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/integration/services/services_fixture.hpp"

namespace agora {
namespace {

using testing::HasSubstr;
using testing::SizeIs;

TEST_F(ServicesTest, AppIsDeployedScaledRolledBackAndDestroyed) {
  auto deployed = deploy(
    app("web", "echo hello $MARATHON_APP_ID; exec sleep 600") + "typo: 1");
  ASSERT_EQ(deployed.code, 0) << deployed.err;
  EXPECT_THAT(deployed.err, HasSubstr("warning: /typo: unknown key"));
  EXPECT_EQ(agora({"app", "scale", "/web", "3", "--wait"}).code, 0);
  EXPECT_THAT(agora({"app", "list"}).out, HasSubstr("3/3"));
  EXPECT_EQ(agora({"app", "rollback", "/web", "--wait"}).code, 0);
  auto before = tasks_of("/web");
  EXPECT_THAT(before, SizeIs(1));
  EXPECT_THAT(agora({"app", "show", "web"}).out, HasSubstr(*before.begin()));
  EXPECT_TRUE(eventually([&] {
    return agora({"app", "logs", "web"}).out == "hello /web\n";
  }));
  EXPECT_EQ(agora({"app", "restart", "/web", "--wait"}).code, 0);
  EXPECT_NE(tasks_of("/web"), before);
  EXPECT_EQ(agora({"app", "destroy", "/web", "--wait"}).code, 0);
  EXPECT_EQ(agora({"app", "show", "/web"}).code, 4);
  EXPECT_THAT(agora({"events", "--type", "app_terminated_event"}).out,
              HasSubstr(" /web\n"));
}

TEST_F(ServicesTest, WaitFailsWhenTheDeploymentIsRolledBack) {
  ASSERT_EQ(deploy(app("web", "exec sleep 600")).code, 0);
  auto serving = tasks_of("/web");
  auto failed = deploy(app("web", "exit 1") + "healthChecks: [{protocol: TCP}]",
                       {"--wait", "--rollback-after", "300ms"});
  EXPECT_EQ(failed.code, 1);
  EXPECT_THAT(failed.err, HasSubstr("rolled back at its deadline"));
  EXPECT_TRUE(eventually([&] {
    return tasks_of("/web") == serving;
  }));
}

TEST_F(ServicesTest, StuckDeploymentIsListedAndExplained) {
  auto huge = app("web", "true") + "disk: 9999";
  EXPECT_THAT(deploy(huge, {"--dry-run"}).out, HasSubstr("StartApplication"));
  EXPECT_EQ(agora({"app", "list"}).out, "no apps\n");
  ASSERT_EQ(deploy(huge, {}).code, 0);
  EXPECT_THAT(agora({"deployments"}).out, HasSubstr("/web"));
  EXPECT_THAT(agora({"app", "scale", "web", "2"}).err, HasSubstr("--force"));
  EXPECT_TRUE(eventually([&] {
    return agora({"explain", "app", "/web"})
             .out.find("disk: needs 9999, offered 1024")
           != std::string::npos;
  }));
}

TEST_F(ServicesTest, PodSharesItsEndpointsAndIsReplacedWhole) {
  auto deployed = deploy(R"(
id: /pod
containers:
  - name: web
    resources: {cpus: 0.1, mem: 16}
    exec: {command: {shell: 'PORT0=$ENDPOINT_HTTP; )"
                         + web_server() + R"('}}
    endpoints: [{name: http}]
    healthCheck: {http: {endpoint: http}, delaySeconds: 0}
  - name: side
    resources: {cpus: 0.1, mem: 16}
    exec: {command: {argv: [sleep, 600]}}
    healthCheck: {exec: {command: {argv: [test, -d, /]}}, delaySeconds: 0}
)");
  ASSERT_EQ(deployed.code, 0) << deployed.err;
  auto first
    = get("/v2/pods/pod::status")["instances"].items().at(0)["id"].text();
  ASSERT_EQ(agora({"kill", first + ".side"}).code, 0);
  EXPECT_TRUE(eventually([&] {
    auto seen = get("/v2/pods/pod::status");
    return seen["status"].text() == "STABLE"
           && seen["instances"].items().at(0)["id"].text() != first;
  }));
  EXPECT_EQ(agora({"app", "scale", "pod", "2", "--wait"}).code, 0);
  EXPECT_EQ(agora({"app", "rollback", "pod", "--wait"}).code, 0);
  EXPECT_THAT(agora({"app", "list"}).out, HasSubstr("1/1"));
}

TEST_F(ServicesTest, FrameworkRunsAsAnAppOfAnother) {
  auto inner = "exec " + program("agorad") + " services --name inner --master "
               + master_address() + " --listen 127.0.0.1:$PORT0";
  auto deployed
    = deploy(app("inner", inner) + room_for_sanitizers
             + "healthChecks: [{path: /v2/leader, intervalSeconds: 0.1}]");
  ASSERT_EQ(deployed.code, 0) << deployed.err;
  EXPECT_EQ(agora({"--services", "inner", "app", "list"}).out, "no apps\n");
}

} // namespace
} // namespace agora
