// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/master/sharing_fixture.hpp"

#include <algorithm>
#include <chrono>

namespace agora::test {

namespace {

class ExecutorShutdownTest : public SharingTest {
protected:
  void shut_down(const std::string& executor) {
    auto stop = call_of(call::SHUTDOWN, framework.id);
    stop.mutable_shutdown()->mutable_agent_id()->set_value(agent.id);
    stop.mutable_shutdown()->mutable_executor_id()->set_value(executor);
    bench.call(framework.session, stop);
  }

  peer agent = attach("a1", "cpus:100;mem:10000");
  peer framework = subscribe();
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

TEST_F(ExecutorShutdownTest, SparesAnotherFrameworksExecutorOfTheSameName) {
  launch(framework, {executor_task("t1", "", "e1")});
  auto other = std::exchange(framework, subscribe());
  shut_down("e1");
  EXPECT_FALSE(find(other, "t1")->kill_requested);
}

TEST_F(ExecutorShutdownTest, KillsATaskWhoseLaunchIsNotCommittedYet) {
  auto offer = offer_of(framework);
  bench.hold_log = true;
  launch_on(offer, framework,
            {executor_task("t1", "", "e1"), executor_task("t2", "", "e2")});
  shut_down("e1");
  bench.commit();
  bench.commit();
  EXPECT_TRUE(find(framework, "t1")->kill_requested);
  EXPECT_FALSE(find(framework, "t2")->kill_requested);
}

TEST_F(ExecutorShutdownTest, WaitsForAnAgentThatIsAwayAndIsSentOnce) {
  launch(framework, {executor_task("t1", "", "e1")});
  auto shutdowns_at_return = [this] {
    told.clear();
    agent = attach("a1", "cpus:100;mem:10000");
    return std::ranges::count_if(
      told, &session::MasterMessage::has_shutdown_executor);
  };
  bench.lose(agent.session);
  shut_down("e1");
  shut_down("unknown");
  bench.advance(std::chrono::seconds{75});
  ASSERT_EQ(find(framework, "t1")->state, v1::TASK_UNREACHABLE);
  EXPECT_EQ(shutdowns_at_return(), 1);
  bench.lose(agent.session);
  EXPECT_EQ(shutdowns_at_return(), 0);
}

} // namespace

} // namespace agora::test
