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
  explicit AgentMachineTest(bool is_dedicated = false)
    : is_dedicated_(is_dedicated) {
    machine_.recover({}, std::string(16, 'u'), "boot", now_);
    launch(task_);
  }

  void launch(const task_key& task) {
    session::RunTasks request;
    request.mutable_framework()->add_capabilities()->set_type(
      v1::FrameworkInfo::Capability::DRAIN_AWARE);
    request.mutable_framework()->mutable_id()->set_value("f");
    auto& info = *request.add_launches()->add_tasks();
    info.mutable_task_id()->set_value(task.task.text());
    info.mutable_executor()->mutable_executor_id()->set_value("e");
    info.mutable_executor()->mutable_command()->set_value("./run");
    info.mutable_executor()->set_dedicated(is_dedicated_);
    machine_.run(request, now_);
    machine_.stored({{task}}, now_);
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

  bool is_dedicated_;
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

class DedicatedExecutorTest : public AgentMachineTest {
protected:
  DedicatedExecutorTest() : AgentMachineTest(true) {
    EXPECT_FALSE(subscribe(1));
  }

  void kill_and_obey(const std::string& id) {
    session::KillTask request;
    request.mutable_framework_id()->set_value("f");
    request.mutable_task_id()->set_value(id);
    machine_.kill(request, now_);
    EXPECT_TRUE(machine_.books().executors.next_deadline());
    v1::TaskStatus update;
    *update.mutable_task_id() = request.task_id();
    update.set_state(v1::TASK_KILLED);
    update.set_uuid(id);
    machine_.update(held().executor, update, now_);
    machine_.stream_reported(
      {task_.framework, {{task_id{id}, id, v1::TASK_KILLED}}, {}}, now_);
  }
};

TEST_F(DedicatedExecutorTest, EndsOnlyWithItsLastTask) {
  launch({task_.framework, task_id{"second"}});
  kill_and_obey("second");
  EXPECT_FALSE(machine_.books().executors.next_deadline());
  kill_and_obey("t");
  EXPECT_FALSE(machine_.books().executors.find(held().executor)->takes_tasks());
}

class HostShutdownTest : public AgentMachineTest {
protected:
  using step = host_shutdown::step;

  HostShutdownTest() {
    EXPECT_FALSE(subscribe(1));
    machine_.stop_tasks(now_);
  }

  step after(int seconds, bool is_attached = true) {
    now_.steady += std::chrono::seconds{seconds};
    machine_.take_effects();
    machine_.continue_stopping(is_attached, now_);
    return machine_.books().shutdown.value_or(host_shutdown{}).at;
  }
};

TEST_F(HostShutdownTest, RefusesLaunches) {
  machine_.take_effects();
  launch({task_.framework, task_id{"late"}});
  EXPECT_EQ(machine_.books().tasks.size(), 1U);
  auto told = std::get<tell_master>(machine_.take_effects().now.at(0));
  EXPECT_EQ(told.message.statuses().entries(0).status().message(),
            "the machine is shutting down");
}

TEST_F(HostShutdownTest, KillsAfterTheNoticeAndThenShutsTheExecutorDown) {
  after(29);
  EXPECT_EQ(held().kill_requested_ns, 0);
  machine_.stop_tasks(now_);
  after(1);
  EXPECT_EQ(held().kill_grace_ns, 5'000'000'000);
  const auto& executor = *machine_.books().executors.find(held().executor);
  EXPECT_TRUE(executor.takes_tasks());
  v1::TaskStatus update;
  update.mutable_task_id()->set_value("t");
  update.set_state(v1::TASK_KILLED);
  update.set_uuid("1");
  machine_.update(executor.key, update, now_);
  EXPECT_EQ(held().latest.reason(), v1::TaskStatus::REASON_AGENT_DRAINING);
  EXPECT_EQ(after(0), step::killing);
  EXPECT_FALSE(executor.takes_tasks());
}

TEST_F(HostShutdownTest, NoticeOutlastsAnElectionButNotALostCluster) {
  after(0, false);
  after(4);
  EXPECT_EQ(after(4, false), step::notice);
  EXPECT_EQ(after(5, false), step::killing);
}

TEST_F(HostShutdownTest, EndsInTimeIfAnExecutorHangs) {
  EXPECT_EQ(after(299), step::killing);
  EXPECT_EQ(after(1), step::reporting);
  EXPECT_EQ(held().kill_grace_ns, 0);
  EXPECT_EQ(std::get<container_signal>(machine_.take_effects().now.at(0)).mode,
            kill_mode::kill);
  EXPECT_EQ(after(5), step::done);
}

} // namespace
} // namespace agora
