// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/integration/cluster/cluster_fixture.hpp"

#include <gmock/gmock.h>

namespace agora {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

class BadHostTest : public cluster_fixture {
protected:
  void SetUp() override {
    start_master();
    start_agent("a1");
  }

  bool shows_impaired() {
    return agora({"agents"}).out.find("impaired") != std::string::npos;
  }
};

TEST_F(BadHostTest, AgentWithoutSandboxesOffersNothingUntilItRecovers) {
  start_agent("bad");
  // The agent's own check may be making directories there.
  ASSERT_TRUE(eventually([&] {
    std::error_code ignored;
    fs::remove_all(file("bad/sandboxes"), ignored);
    return std::ofstream{file("bad/sandboxes")}.good();
  }));
  std::ofstream jobs{file("jobs")};
  for (int i = 0; i < 20; ++i)
    jobs << "true" << std::endl;
  auto batch = agora({"batch", "--retries", "3", "--cpus", "1", file("jobs")});
  EXPECT_EQ(batch.code, 0) << batch.err;
  EXPECT_THAT(batch.err, HasSubstr("20 of 20 jobs finished"));
  ASSERT_TRUE(eventually([&] {
    return shows_impaired();
  }));
  EXPECT_THAT(agora({"agents"}).out, HasSubstr("cannot create sandboxes"));
  kill_agent("a1");
  fs::remove(file("bad/sandboxes"));
  EXPECT_EQ(run_shell("true").code, 0);
  EXPECT_FALSE(shows_impaired());
}

TEST_F(BadHostTest, CopyOfAnAgentIsRefusedAndTasksContinue) {
  auto run = start_gated_task(0);
  agent("a1").signal(SIGSTOP);
  ASSERT_EQ((child_process{{"cp", "-a", file("a1"), file("copy")}}.wait()), 0);
  agent("a1").signal(SIGCONT);
  begin_agent("copy");
  ASSERT_TRUE(logs("copy", "is a copy of the other"));
  // Not even while the original is away.
  kill_agent("a1");
  kill_master();
  start_master();
  start_agent("a1");
  open_gate();
  EXPECT_EQ(run->wait(), 0) << run->err();
  EXPECT_EQ(starts(), 1);
  EXPECT_EQ(contents(file("copy.log")).find("agent attached"),
            std::string::npos);
}

TEST_F(BadHostTest, AgentStartsWithFewerResourcesIfItsTasksFit) {
  auto run = start_gated_task(0);
  kill_agent("a1");
  agent_resources = "cpus:4;mem:31;disk:1024";
  begin_agent("a1");
  EXPECT_EQ(agent("a1").wait(), 2);
  EXPECT_TRUE(logs("a1", "mem: 32 in use, 31 available"));
  agent_resources = "cpus:4;mem:1023;disk:1024";
  start_agent("a1");
  EXPECT_THAT(agora({"agents"}).out, HasSubstr("1023"));
  open_gate();
  EXPECT_EQ(run->wait(), 0) << run->err();
}

TEST_F(BadHostTest, TaskThatEndedMeanwhileNeedNotFit) {
  auto run = start_gated_task(0);
  kill_agent("a1");
  open_gate();
  ASSERT_TRUE(eventually([&] {
    return task_is_over();
  }));
  agent_resources = "cpus:4;mem:31;disk:1024";
  start_agent("a1");
  EXPECT_EQ(run->wait(), 0) << run->err();
  EXPECT_TRUE(eventually([&] {
    return agora({"agents"}).out.find("/31 MiB") != std::string::npos;
  }))
    << agora({"agents"}).out;
  EXPECT_EQ(agora({"run", "--mem", "31", "--", "true"}).code, 0);
}

TEST_F(BadHostTest, SighupReopensTheLogFile) {
  for (const std::string name : {"master", "a1"}) {
    fs::rename(file(name + ".log"), file(name + ".log.1"));
    (name == "a1" ? agent(name) : master()).signal(SIGHUP);
    EXPECT_TRUE(logs(name, "log reopened"));
  }
  EXPECT_EQ(run_shell("true").code, 0);
}

TEST_F(BadHostTest, DataDirectoriesArePrivateOldOnesToo) {
  kill_agent("a1");
  fs::permissions(file("a1/data"), fs::perms{0755});
  start_agent("a1");
  for (const auto* data : {"master/data", "a1/data"})
    EXPECT_EQ(fs::status(file(data)).permissions(), fs::perms{0700}) << data;
}

TEST_F(BadHostTest, ControlCharactersAreEscapedExceptInTaskOutput) {
  auto run = agora({"run", "--name", "job", "--", "echo", "a\x1b[2J\xC2\x9B"});
  EXPECT_EQ(run.out, "a\x1b[2J\xC2\x9B\n");
  EXPECT_EQ(agora({"logs", "job"}).out, run.out);
  EXPECT_THAT(agora({"task", "job"}).out, HasSubstr(R"(a\x1b[2J\u009b)"));
  for (const auto& words : std::vector<std::vector<std::string>>{
         {"task", "no\x1b[2J"},
         {"no\x1b[2J"},
         {"log", "show"},
         {"--output", "json", "task", "job"},
         {"--output", "json", "log", "show"}}) {
    auto shown = agora(words);
    EXPECT_EQ(shown.out.find_first_of("\x1b\x9B"), std::string::npos)
      << shown.out;
    EXPECT_EQ(shown.err.find_first_of("\x1b\x9B"), std::string::npos)
      << shown.err;
  }
  agent_flags = {"--attributes", "a\x1b[2J\nb"};
  begin_agent("odd");
  EXPECT_EQ(agent("odd").wait(), 2);
  auto log = contents(file("odd.log"));
  EXPECT_EQ(log.find('\x1b'), std::string::npos) << log;
}

} // namespace
} // namespace agora
