// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/integration/cluster/cluster_fixture.hpp"

#include <gmock/gmock.h>

#include <pwd.h>

namespace agora {
namespace {

class TaskProcessesTest : public cluster_fixture {
protected:
  void SetUp() override {
    start_master();
  }

  /// A script that notes SIGTERM in `name`, and then waits for the gate.
  std::string worker(const std::string& name) {
    auto script = file(name + ".sh");
    std::ofstream{script} << "trap 'echo term >> " << file(name) << "; "
                          << test::wait_for_gate(file("gate"), "0.02")
                          << "; echo clean >> " << file(name)
                          << "; exit' TERM\n"
                          << "echo ready > " << file(name) << "\n"
                          << test::wait_for_gate(file("never"), "0.02") << "\n";
    return "sh " + script;
  }

  bool reaches(const std::string& name, const std::string& lines) {
    return eventually([&] {
      return contents(file(name)) == lines;
    });
  }

  void delete_records() {
    for (const auto& record :
         std::filesystem::directory_iterator{file("a1/run")})
      std::filesystem::remove(record);
  }
};

TEST_F(TaskProcessesTest, AllProcessesGetSigtermAndOutliveTheirShell) {
  agent_flags = {"--kill-grace", "1h"};
  start_agent("a1");
  auto run = start_agora({"run", "--name", "job", "--", "sh", "-c",
                          "setsid " + worker("daemon") + " & cd . && "
                            + worker("child") + " && echo done"});
  ASSERT_TRUE(reaches("daemon", "ready\n") && reaches("child", "ready\n"));
  ASSERT_EQ(agora({"kill", "job"}).code, 0);
  ASSERT_TRUE(reaches("daemon", "ready\nterm\n")
              && reaches("child", "ready\nterm\n"));
  open_gate();
  EXPECT_NE(run->wait(), -1);
  EXPECT_EQ(contents(file("daemon")), "ready\nterm\nclean\n");
  EXPECT_EQ(contents(file("child")), "ready\nterm\nclean\n");
}

TEST_F(TaskProcessesTest, WhatOutlivesTheGracePeriodIsKilled) {
  agent_flags = {"--kill-grace", "200ms"};
  start_agent("a1");
  auto run = start_agora({"run", "--name", "job", "--", "sh", "-c",
                          "setsid " + worker("daemon") + " & wait"});
  ASSERT_TRUE(reaches("daemon", "ready\n"));
  ASSERT_EQ(agora({"kill", "job"}).code, 0);
  EXPECT_NE(run->wait(), -1);
  EXPECT_THAT(agora({"tasks", "--all"}).out, testing::HasSubstr("killed"));
}

TEST_F(TaskProcessesTest, RunningTaskWithoutItsRecordFailsAndIsKilled) {
  start_agent("a1");
  auto run
    = start_agora({"run", "--", "env", "-i", "sh", "-c", gated_script(0)});
  await_gated_task();
  kill_agent("a1");
  delete_records();
  start_agent("a1");
  EXPECT_GT(run->wait(), 0) << run->err();
  EXPECT_TRUE(task_is_over());
  EXPECT_EQ(starts(), 1);
  EXPECT_THAT(agora({"tasks", "--all"}).out, testing::HasSubstr("failed"));
}

TEST_F(TaskProcessesTest, EndedTaskWithoutItsRecordIsNotStartedAgain) {
  start_agent("a1");
  auto run = start_gated_task(0);
  kill_agent("a1");
  open_gate();
  ASSERT_TRUE(eventually([&] {
    return task_is_over();
  }));
  delete_records();
  start_agent("a1");
  EXPECT_GT(run->wait(), 0) << run->err();
  EXPECT_EQ(starts(), 1);
}

TEST_F(TaskProcessesTest, IdentityVariablesAreThoseOfTheUser) {
  agent_wrapper = {"env", "HOME=/wrong", "USER=wrong", "LOGNAME=wrong"};
  start_agent("a1");
  // NOLINTNEXTLINE(concurrency-mt-unsafe): the test has one thread.
  const auto* user = ::getpwuid(::geteuid());
  EXPECT_EQ(run_shell("echo $HOME/results $USER $LOGNAME $SHELL").out,
            std::string{user->pw_dir} + "/results " + user->pw_name + " "
              + user->pw_name + " " + user->pw_shell + "\n");
  EXPECT_EQ(agora({"run", "--env", "HOME=/mine", "--", "printenv", "HOME"}).out,
            "/mine\n");
}

TEST_F(TaskProcessesTest, TaskDoesNotDependOnHowItsAgentWasStarted) {
  // Only root can take a lowered priority back.
  const std::string as_root
    = ::geteuid() == 0 ? "nice -n 7 setpriv --groups 4,6 --regid 4 " : "";
  const std::string describe
    = "umask; nice; id; nproc; ionice; cat /proc/self/limits "
      "/proc/self/oom_score_adj /proc/self/personality; ls /proc/self/fd; "
      "grep -E '^Sig(Ign|Blk)' /proc/self/status; chrt -p $$ | cut -d: -f2; "
      "stat -c '%a %G' stdout .; stat -c %a .. ../.. ../../.. ../../../.. "
      "../../../../..";
  start_agent("plain");
  auto plain = run_shell(describe);
  ASSERT_EQ(plain.code, 0) << plain.err;
  kill_agent("plain");
  agent_wrapper
    = {"sh", "-c",
       "umask 077; trap '' INT QUIT; exec 7</dev/null; "
       "ulimit -S -s 4096; ulimit -S -t 9999; ulimit -S -f 9999999; "
       "echo 500 > /proc/self/oom_score_adj; exec "
         + as_root + "ionice -c 3 chrt -b 0 taskset 1 setarch -R \"$@\"",
       "sh"};
  start_agent("odd");
  auto odd = run_shell(describe);
  EXPECT_EQ(odd.out, plain.out) << odd.err;
}

} // namespace
} // namespace agora
