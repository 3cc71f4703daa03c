// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/machine/agent_machine.hpp"

#include <gtest/gtest.h>

#include <string>

namespace agora {
namespace {

/// One task whose custom executor is being started.
class AgentMachineTest : public ::testing::Test {
protected:
  AgentMachineTest() {
    machine_.recover({}, std::string(16, 'u'), "boot", now_);
    session::RunTasks request;
    request.mutable_framework()->mutable_id()->set_value("f");
    auto& info = *request.add_launches()->add_tasks();
    info.mutable_task_id()->set_value("t");
    info.mutable_executor()->mutable_executor_id()->set_value("e");
    info.mutable_executor()->mutable_command()->set_value("./run");
    machine_.run(request, now_);
    machine_.stored({{task_}}, now_);
  }

  const held_task& held() const {
    return *machine_.books().tasks.find(task_);
  }

  status subscribe(session_number number) {
    v1::executor::Call::Subscribe claim;
    return machine_.subscribe(held().executor, number, claim, now_);
  }

  void process_exits() {
    machine_.process_changed(
      container_exited{held().container, exit_status::make_exited(3)}, now_);
  }

  void pass_deadline() {
    machine_.take_effects();
    now_.steady = machine_.books().executors.next_deadline().value();
    machine_.tick(now_);
  }

  void expect_failure(v1::TaskStatus::Reason reason) const {
    EXPECT_EQ(held().latest.state(), v1::TASK_FAILED);
    EXPECT_EQ(held().latest.reason(), reason);
    EXPECT_EQ(machine_.books().executors.processes(), 0u);
  }

  task_key task_{framework_id{"f"}, task_id{"t"}};
  moment now_{{}, wall_time{std::chrono::seconds{1'000}}};
  agent_machine machine_{{}, std::string(16, 'r')};
};

TEST_F(AgentMachineTest, FailsTheTasksOfAnExecutorThatCannotStart) {
  machine_.process_changed(container_failed{held().container, "no file"}, now_);
  expect_failure(v1::TaskStatus::REASON_CONTAINER_LAUNCH_FAILED);
  EXPECT_EQ(held().latest.message(), "no file");
}

TEST_F(AgentMachineTest, RestartedExecutorReportsOnlyItsOwnEnd) {
  auto first = held().container;
  machine_.process_changed(container_failed{first, "unstarted", false, true},
                           now_);
  EXPECT_NE(held().container, first);
  process_exits();
  expect_failure(v1::TaskStatus::REASON_EXECUTOR_TERMINATED);
  EXPECT_EQ(held().latest.message(),
            "the executor " + to_string(exit_status::make_exited(3)));
}

TEST_F(AgentMachineTest, KillsAnExecutorThatStaysDisconnected) {
  ASSERT_FALSE(subscribe(1));
  machine_.session_lost(1, now_);
  pass_deadline();
  EXPECT_EQ(std::get<container_signal>(machine_.take_effects().now.at(0)).mode,
            kill_mode::kill);
  EXPECT_EQ(code_of(subscribe(2)), errc::conflict);
  process_exits();
  expect_failure(v1::TaskStatus::REASON_EXECUTOR_REREGISTRATION_TIMEOUT);
}

TEST_F(AgentMachineTest, LimitsTheWaitForTheLastUpdatesOfAnExecutor) {
  ASSERT_FALSE(subscribe(1));
  process_exits();
  EXPECT_FALSE(held().ended());
  pass_deadline();
  expect_failure(v1::TaskStatus::REASON_EXECUTOR_TERMINATED);
}

} // namespace
} // namespace agora
