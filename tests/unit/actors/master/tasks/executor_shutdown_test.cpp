// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/master/master_fixture.hpp"

#include <gmock/gmock.h>

#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace agora::test {

namespace {

using testing::Each;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::StartsWith;

class ExecutorShutdownTest : public master_test {
protected:
  void shut_down(const std::string& executor) {
    auto stop = call_of(call::SHUTDOWN, framework.id);
    stop.mutable_shutdown()->mutable_agent_id()->set_value(agent.id);
    stop.mutable_shutdown()->mutable_executor_id()->set_value(executor);
    bench.call(framework.session, stop);
  }

  /// Launches a task on the executor "e", and returns it as its agent holds it.
  session::HeldTask run(const std::string& task) {
    launch_on(offers_of(framework).at(0), framework,
              {executor_task(task, "", "e")});
    session::HeldTask held;
    held.mutable_framework_id()->set_value(framework.id);
    held.mutable_task_id()->set_value(task);
    held.mutable_latest_status()->set_state(v1::TASK_STAGING);
    if (const auto* logged = find(framework, task))
      set_wire(held.mutable_launch_id(), logged->launch);
    return held;
  }

  /// The launches and shutdowns that the agent was sent since the last call.
  std::vector<std::string> sent() {
    std::vector<std::string> words;
    for (const auto& got : bench.take_agent(agent.session)) {
      for (const auto& one : got.run_tasks().launches())
        words.push_back("run " + one.tasks(0).task_id().value());
      if (got.has_shutdown_executor())
        words.push_back("end " + got.shutdown_executor().executor_id().value());
      if (got.has_kill_task())
        words.emplace_back("kill");
    }
    return words;
  }

  /// The same when it attaches to a new leader.
  std::vector<std::string>
  sent_after_failover(const std::vector<session::HeldTask>& held) {
    bench.restart();
    auto request = message("a1", total, 1, held);
    if (first_launch) {
      auto& executor = *request.mutable_attach()->add_executors();
      executor.mutable_framework_id()->set_value(framework.id);
      executor.mutable_info()->mutable_executor_id()->set_value("e");
      set_wire(executor.mutable_first_launch(), *first_launch);
    }
    agent.session = bench.open();
    bench.from_agent(agent.session, request);
    return sent();
  }

  /// Of the executor "e", if the agent holds it. An older agent's is empty.
  std::optional<launch_id> first_launch = launch_id{};
  const std::string total = "cpus:100;mem:10000";
  peer agent = attach("a1", total);
  peer framework = subscribe({.failover_timeout = 3600});
};

TEST_F(ExecutorShutdownTest, LogsAKillForEachTaskOfThatExecutorOnly) {
  launch(framework,
         {executor_task("t1", "", "e1"), executor_task("t2", "", "e1"),
          executor_task("t3", "", "e2"), command_task("e1", "")});
  shut_down("e1");
  EXPECT_TRUE(find(framework, "t1")->kill_requested);
  EXPECT_TRUE(find(framework, "t2")->kill_requested);
  EXPECT_FALSE(find(framework, "t3")->kill_requested);
  EXPECT_FALSE(find(framework, "e1")->kill_requested);
}

TEST_F(ExecutorShutdownTest, IsSentAtEachAttachmentUntilTheExecutorHasEnded) {
  auto task = run("t");
  shut_down("e");
  EXPECT_THAT(sent(), ElementsAre("run t", "end e"));
  EXPECT_THAT(sent_after_failover({task}), ElementsAre("end e", "kill"));
  EXPECT_THAT(sent_after_failover({task}), ElementsAre("end e", "kill"));
  bench.from_agent(agent.session, executor_ended_message(framework.id, "e"));
  EXPECT_THAT(sent_after_failover({task}), ElementsAre("kill"));
}

TEST_F(ExecutorShutdownTest, WaitsForAnUnreachableAgent) {
  auto task = run("t");
  bench.lose(agent.session);
  bench.advance(std::chrono::seconds{75});
  ASSERT_EQ(find(framework, "t")->state, v1::TASK_UNREACHABLE);
  shut_down("e");
  shut_down("unknown");
  EXPECT_THAT(sent_after_failover({task}), ElementsAre("end e", "kill"));
}

TEST_F(ExecutorShutdownTest, SparesAnotherFrameworksExecutorOfTheSameName) {
  auto task = run("t");
  auto owner = std::exchange(framework, subscribe());
  shut_down("e");
  framework = owner;
  EXPECT_THAT(sent_after_failover({task}), IsEmpty());
}

TEST_F(ExecutorShutdownTest, FollowsALaunchThatIsNotCommittedYet) {
  bench.hold_log = true;
  auto task = run("t");
  shut_down("e");
  bench.commit();
  EXPECT_THAT(sent(), ElementsAre("run t"));
  bench.commit();
  EXPECT_THAT(sent(), ElementsAre("end e"));
  bench.hold_log = false;
  // The kill is lost with the leader.
  EXPECT_THAT(sent_after_failover({task}), ElementsAre("end e"));
}

TEST_F(ExecutorShutdownTest, IsLoggedForASuccessorWhoseLaunchIsInFlight) {
  run("first");
  report(agent, framework, "first", v1::TASK_FINISHED, "u");
  bench.hold_log = true;
  bench.from_agent(agent.session, executor_ended_message(framework.id, "e"));
  run("second");
  bench.commit();
  shut_down("e");
  bench.hold_log = false;
  bench.commit_all();
  EXPECT_THAT(sent_after_failover({}),
              ElementsAre("run second", "end e", "kill"));
}

TEST_F(ExecutorShutdownTest, KeepsItsPlaceAmongLaunchesThatWereLost) {
  run("before");
  shut_down("e");
  run("after");
  EXPECT_THAT(sent_after_failover({}),
              ElementsAre("run before", "end e", "run after", "kill"));
}

TEST_F(ExecutorShutdownTest, SparesTheExecutorOfALaterLaunch) {
  auto before = run("before");
  shut_down("e");
  auto after = run("after");
  EXPECT_THAT(sent_after_failover({before, after}), ElementsAre("kill"));
  // Also once the agent has forgotten that launch.
  EXPECT_THAT(sent_after_failover({before}), ElementsAre("kill"));
}

TEST_F(ExecutorShutdownTest, KillsStayBehindItWhileTheSessionIsFull) {
  auto held = run("held");
  for (int i = 0; i < 10; ++i) {
    auto large = command_task("large" + std::to_string(i), "");
    large.set_data(std::string(1'000'000, 'x'));
    launch_on(offers_of(framework).at(0), framework, {large});
  }
  shut_down("e");
  bench.hold_sessions = true;
  EXPECT_THAT(sent_after_failover({held}), Each(StartsWith("run large")));
  bench.drain();
  auto rest = sent();
  std::erase_if(rest, [](const auto& word) {
    return word.starts_with("run large");
  });
  EXPECT_THAT(rest, ElementsAre("end e", "kill"));
}

TEST_F(ExecutorShutdownTest, AfterARestoreEndsAnExecutorWithoutTasks) {
  first_launch = launch_id_of(run("t").launch_id());
  report(agent, framework, "t", v1::TASK_FINISHED, "u");
  shut_down("e");
  ++bench.generation;
  EXPECT_THAT(sent_after_failover({}), ElementsAre("end e"));
}

TEST_F(ExecutorShutdownTest, AfterARestoreSparesASuccessor) {
  first_launch = launch_id_of(run("t").launch_id());
  report(agent, framework, "t", v1::TASK_FINISHED, "u");
  shut_down("e");
  first_launch->index += 1'000;
  ++bench.generation;
  EXPECT_THAT(sent_after_failover({}), IsEmpty());
}

TEST_F(ExecutorShutdownTest, AfterARestoreFollowsALaunchThatWasLost) {
  run("t");
  shut_down("e");
  first_launch.reset();
  ++bench.generation;
  EXPECT_THAT(sent_after_failover({}), ElementsAre("run t", "end e", "kill"));
}

TEST_F(ExecutorShutdownTest, AfterARestoreAnOlderAgentMustRunOneOfItsTasks) {
  auto task = run("t");
  shut_down("e");
  ++bench.generation;
  EXPECT_THAT(sent_after_failover({task}), ElementsAre("end e", "kill"));
  task.mutable_latest_status()->set_state(v1::TASK_KILLED);
  EXPECT_THAT(sent_after_failover({task}), IsEmpty());
}

TEST_F(ExecutorShutdownTest, NoKillCutsTheGraceOfATaskFromBeforeARestore) {
  auto task = run("t");
  ++bench.generation;
  ASSERT_THAT(sent_after_failover({task}), IsEmpty());
  framework = subscribe({.id = framework.id, .failover_timeout = 3600});
  shut_down("e");
  EXPECT_THAT(sent(), ElementsAre("end e"));
}

TEST_F(ExecutorShutdownTest, AnOrderFromBeforeARestoreHoldsBackNoKill) {
  bench.hold_log = true;
  run("t");
  shut_down("e");
  bench.commit(2);
  bench.hold_log = false;
  ++bench.generation;
  ASSERT_THAT(sent_after_failover({}), ElementsAre("run t"));
  framework = subscribe({.id = framework.id, .failover_timeout = 3600});
  auto kill = call_of(call::KILL, framework.id);
  kill.mutable_kill()->mutable_task_id()->set_value("t");
  bench.call(framework.session, kill);
  EXPECT_THAT(sent(), ElementsAre("kill"));
}

TEST_F(ExecutorShutdownTest, AnEmptyIdDoesNotNameTheCommandTasks) {
  launch(framework, "t");
  shut_down("");
  EXPECT_THAT(bench.take_refused(framework.session), testing::SizeIs(1));
  EXPECT_THAT(sent(), ElementsAre("run t"));
}

} // namespace

} // namespace agora::test
