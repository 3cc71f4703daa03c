// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/executor/command_task_machine.hpp"

#include <gtest/gtest.h>

#include <csignal>
#include <string>
#include <vector>

namespace agora {
namespace {

using namespace std::chrono_literals;
using strings = std::vector<std::string>;

v1::TaskInfo task(const std::string& id) {
  v1::TaskInfo made;
  made.mutable_task_id()->set_value(id);
  made.mutable_command()->set_value("run " + id);
  return made;
}

class CommandTaskMachineTest : public ::testing::Test {
protected:
  CommandTaskMachineTest() {
    subscribe({});
  }

  void
  subscribe(std::vector<v1::FrameworkInfo::Capability::Type> capabilities) {
    v1::executor::Event::Subscribed event;
    event.mutable_framework_info()->set_user("bob");
    for (auto what : capabilities)
      event.mutable_framework_info()->add_capabilities()->set_type(what);
    event.mutable_executor_info()->mutable_framework_id()->set_value("f");
    machine_.subscribed(event);
  }

  void launch(const v1::TaskInfo& info, bool reattach = false,
              v1::TaskState reported = v1::TASK_STAGING, uint64_t group = 0,
              std::chrono::nanoseconds ran_for = {}) {
    auto& id = info.task_id().value();
    machine_.launch({info, container_id{"c-" + id}, "/sandbox/" + id, reattach,
                     reported, group, ran_for});
  }

  void launch(const std::string& id, uint64_t group = 0) {
    launch(task(id), false, v1::TASK_STAGING, group);
  }

  void started(const std::string& id) {
    machine_.container_changed(
      container_started{container_id{"c-" + id}, false}, now_);
  }

  void exited(const std::string& id, exit_status how) {
    machine_.container_changed(container_exited{container_id{"c-" + id}, how},
                               now_);
  }

  void failed(const std::string& id, bool cancelled, bool never_started) {
    machine_.container_changed(
      container_failed{container_id{"c-" + id}, "no", cancelled, never_started},
      now_);
  }

  /// "t:TASK_RUNNING", "start c-t", "reattach c-t", "term c-t", "kill c-t".
  strings outputs() {
    strings texts;
    for (auto& output : machine_.take_outputs()) {
      if (auto news = std::get_if<v1::TaskStatus>(&output)) {
        texts.push_back(news->task_id().value() + ":"
                        + v1::TaskState_Name(news->state()));
        last_ = *news;
      } else if (auto start = std::get_if<container_start>(&output)) {
        texts.push_back("start " + start->container.text());
        last_start_ = *start;
      } else if (auto reattach = std::get_if<container_reattach>(&output)) {
        texts.push_back("reattach " + reattach->container.text());
      } else if (auto back = std::get_if<task_unstarted>(&output)) {
        texts.push_back("unstarted " + back->task.framework.text() + "/"
                        + back->task.task.text());
      } else {
        auto& signal = std::get<container_signal>(output);
        texts.push_back((signal.mode == kill_mode::kill ? "kill " : "term ")
                        + signal.container.text());
      }
    }
    return texts;
  }

  command_task_machine machine_;
  command_task_machine::time_point now_{};
  v1::TaskStatus last_;
  container_start last_start_;
};

TEST_F(CommandTaskMachineTest, OutputFileIsReadAfterAnyEnd) {
  auto info = task("t");
  info.mutable_labels()->add_labels()->set_key("agora.output");
  launch(info);
  outputs();
  EXPECT_EQ(last_start_.environment.back().second, "/sandbox/t/.agora-output");
  exited("t", exit_status::make_exited(1));
  EXPECT_EQ(std::get<finished_with_output>(machine_.take_outputs().back()).status.state(), v1::TASK_FAILED);

  launch(info, true, v1::TASK_RUNNING);
  exited("t", exit_status::make_exited(0));
  auto all = machine_.take_outputs();
  EXPECT_EQ(std::get<finished_with_output>(all.back()).sandbox, "/sandbox/t");
}

TEST_F(CommandTaskMachineTest, StartingThenRunningThenFinished) {
  launch("t");
  EXPECT_EQ(outputs(), (strings{"t:TASK_STARTING", "start c-t"}));
  EXPECT_EQ(last_start_.user, "bob");
  EXPECT_EQ(last_start_.command.value(), "run t");
  started("t");
  EXPECT_EQ(outputs(), strings{"t:TASK_RUNNING"});
  exited("t", exit_status::make_exited(0));
  EXPECT_EQ(outputs(), strings{"t:TASK_FINISHED"});
  EXPECT_EQ(machine_.size(), 0u);
}

TEST_F(CommandTaskMachineTest, CommandsOwnUserWins) {
  auto info = task("t");
  info.mutable_command()->set_user("alice");
  launch(info);
  outputs();
  EXPECT_EQ(last_start_.user, "alice");
}

TEST_F(CommandTaskMachineTest, FailureSaysHow) {
  launch("t");
  started("t");
  exited("t", exit_status::make_signaled(SIGKILL));
  outputs();
  EXPECT_EQ(last_.state(), v1::TASK_FAILED);
  EXPECT_EQ(last_.reason(), v1::TaskStatus::REASON_COMMAND_EXECUTOR_FAILED);
  EXPECT_EQ(last_.message(), "command terminated by signal 9 (Killed)");
  EXPECT_EQ(last_.cause().step(), v1::TaskCause::COMMAND);
  EXPECT_EQ(last_.cause().signal(), SIGKILL);
}

TEST_F(CommandTaskMachineTest, AFinishedTaskHasNoCause) {
  launch("t");
  started("t");
  exited("t", exit_status::make_exited(0));
  outputs();
  EXPECT_EQ(last_.state(), v1::TASK_FINISHED);
  EXPECT_FALSE(last_.has_cause());
}

TEST_F(CommandTaskMachineTest, LaunchFailureIsTheAgents) {
  launch("t");
  failed("t", false, false);
  outputs();
  EXPECT_EQ(last_.state(), v1::TASK_FAILED);
  EXPECT_EQ(last_.source(), v1::TaskStatus::SOURCE_AGENT);
  EXPECT_EQ(last_.reason(), v1::TaskStatus::REASON_CONTAINER_LAUNCH_FAILED);
}

TEST_F(CommandTaskMachineTest, KillWaitsForTheGracePeriod) {
  launch("t");
  started("t");
  outputs();
  machine_.kill(task_id{"t"}, 10s, now_);
  EXPECT_EQ(outputs(), strings{"term c-t"});
  EXPECT_EQ(machine_.next_deadline(), now_ + 10s);
  machine_.due(now_ + 9s);
  EXPECT_EQ(outputs(), strings{});
  machine_.due(now_ + 10s);
  EXPECT_EQ(outputs(), strings{"kill c-t"});
  // However it ended: it was killed.
  exited("t", exit_status::make_exited(0));
  EXPECT_EQ(outputs(), strings{"t:TASK_KILLED"});
}

TEST_F(CommandTaskMachineTest, SecondKillMayShortenButNotProlong) {
  launch("t");
  machine_.kill(task_id{"t"}, 10s, now_);
  machine_.kill(task_id{"t"}, 60s, now_);
  EXPECT_EQ(machine_.next_deadline(), now_ + 10s);
  machine_.kill(task_id{"t"}, 1s, now_);
  EXPECT_EQ(machine_.next_deadline(), now_ + 1s);
}

TEST_F(CommandTaskMachineTest, NoGraceMeansSigkillAtOnce) {
  launch("t");
  outputs();
  machine_.kill(task_id{"t"}, 0s, now_);
  EXPECT_EQ(outputs(), strings{"kill c-t"});
}

TEST_F(CommandTaskMachineTest, KillingIsToldToThoseWhoKnowTheState) {
  subscribe({v1::FrameworkInfo::Capability::TASK_KILLING_STATE});
  launch("t");
  started("t");
  outputs();
  machine_.kill(task_id{"t"}, 10s, now_);
  machine_.kill(task_id{"t"}, 10s, now_);
  EXPECT_EQ(outputs(), (strings{"t:TASK_KILLING", "term c-t"}));
}

TEST_F(CommandTaskMachineTest, KillDuringTheLaunchIsAKill) {
  launch("t");
  machine_.kill(task_id{"t"}, 10s, now_);
  failed("t", true, false);
  outputs();
  EXPECT_EQ(last_.state(), v1::TASK_KILLED);
  EXPECT_EQ(last_.reason(), v1::TaskStatus::REASON_TASK_KILLED_DURING_LAUNCH);
}

TEST_F(CommandTaskMachineTest, CompletionTimeEndsTheTaskAsAFailure) {
  auto info = task("t");
  info.mutable_max_completion_time()->set_nanoseconds(
    std::chrono::nanoseconds{3s}.count());
  launch(info);
  started("t");
  outputs();
  machine_.due(now_ + 3s);
  EXPECT_EQ(outputs(), strings{"kill c-t"});
  exited("t", exit_status::make_signaled(SIGKILL));
  outputs();
  EXPECT_EQ(last_.state(), v1::TASK_FAILED);
  EXPECT_EQ(last_.reason(), v1::TaskStatus::REASON_MAX_COMPLETION_TIME_REACHED);
}

class GracefulTimeoutTest : public CommandTaskMachineTest {
protected:
  GracefulTimeoutTest() {
    v1::executor::Event::Subscribed event;
    auto& framework = *event.mutable_framework_info();
    framework.mutable_labels()->add_labels()->set_key("agora/graceful-timeout");
    framework.add_capabilities()->set_type(
      v1::FrameworkInfo::Capability::TASK_KILLING_STATE);
    machine_.subscribed(event);
    info_.mutable_max_completion_time()->set_nanoseconds(3s / 1ns);
    info_.mutable_kill_policy()->mutable_grace_period()->set_nanoseconds(
      10s / 1ns);
  }

  strings outputs_at(std::chrono::seconds time) {
    outputs();
    machine_.due(now_ + time);
    return outputs();
  }

  v1::TaskInfo info_ = task("t");
};

TEST_F(GracefulTimeoutTest, SendsSigkillAfterTheGracePeriod) {
  launch(info_);
  started("t");
  EXPECT_EQ(outputs_at(3s), (strings{"t:TASK_KILLING", "term c-t"}));
  EXPECT_EQ(outputs_at(12s), strings{});
  EXPECT_EQ(outputs_at(13s), strings{"kill c-t"});
}

TEST_F(GracefulTimeoutTest, NeedsTheLabel) {
  subscribe({});
  launch(info_);
  started("t");
  EXPECT_EQ(outputs_at(3s), strings{"kill c-t"});
}

TEST_F(GracefulTimeoutTest, ContinuesAfterAnAgentRestart) {
  launch(info_, true, v1::TASK_KILLING, 0, 5s);
  started("t");
  EXPECT_EQ(outputs_at(7s), strings{});
  EXPECT_EQ(outputs_at(8s), strings{"kill c-t"});
}

TEST_F(GracefulTimeoutTest, AKillDuringReattachmentSetsTheDeadline) {
  launch(info_, true, v1::TASK_KILLING, 0, 5s);
  machine_.kill(task_id{"t"}, 1s, now_);
  started("t");
  EXPECT_EQ(outputs_at(1s), strings{"kill c-t"});
}

TEST_F(GracefulTimeoutTest, ACleanExitWhileTheAgentIsDownIsAFailure) {
  launch(info_, true, v1::TASK_KILLING, 0, 5s);
  exited("t", exit_status::make_exited(0));
  EXPECT_EQ(outputs(), (strings{"reattach c-t", "t:TASK_FAILED"}));
}

TEST_F(CommandTaskMachineTest, ReattachedTaskReportsOnlyWhatIsNew) {
  launch(task("t"), true, v1::TASK_RUNNING);
  EXPECT_EQ(outputs(), strings{"reattach c-t"});
  started("t");
  EXPECT_EQ(outputs(), strings{});
  exited("t", exit_status::make_exited(0));
  EXPECT_EQ(outputs(), strings{"t:TASK_FINISHED"});
}

TEST_F(CommandTaskMachineTest, TaskThatWasNeverStartedGoesBackToTheAgent) {
  launch(task("t"), true);
  failed("t", false, true);
  EXPECT_EQ(outputs(), (strings{"reattach c-t", "unstarted f/t"}));
  EXPECT_EQ(machine_.size(), 0u);
  launch("t");
  EXPECT_EQ(outputs(), (strings{"t:TASK_STARTING", "start c-t"}));
}

TEST_F(CommandTaskMachineTest, GroupIsKilledWhenOneFails) {
  launch("a", 1);
  launch("b", 1);
  launch("loner");
  started("a");
  started("b");
  outputs();
  exited("a", exit_status::make_exited(1));
  EXPECT_EQ(outputs(), (strings{"a:TASK_FAILED", "term c-b"}));
  exited("b", exit_status::make_signaled(SIGTERM));
  EXPECT_EQ(outputs(), strings{"b:TASK_KILLED"});
  EXPECT_EQ(machine_.size(), 1u);
}

TEST_F(CommandTaskMachineTest, GroupGoesOnWhenOneFinishes) {
  launch("a", 1);
  launch("b", 1);
  outputs();
  exited("a", exit_status::make_exited(0));
  EXPECT_EQ(outputs(), strings{"a:TASK_FINISHED"});
}

TEST_F(CommandTaskMachineTest, GroupIsTheAgentsNumberNotTheLaunch) {
  launch("a", 7);
  launch("b", 7);
  launch("c", 8);
  outputs();
  exited("b", exit_status::make_exited(1));
  EXPECT_EQ(outputs(), (strings{"b:TASK_FAILED", "term c-a"}));
}

TEST_F(CommandTaskMachineTest, CompletionTimeCountsFromTheFirstStart) {
  auto info = task("t");
  info.mutable_max_completion_time()->set_nanoseconds(
    std::chrono::nanoseconds{3s}.count());
  launch(info, true, v1::TASK_RUNNING, 0, 2s);
  started("t");
  EXPECT_EQ(machine_.next_deadline(), now_ + 1s);
}

TEST_F(CommandTaskMachineTest, CompletionTimeThatIsLongOverIsOverNow) {
  auto info = task("t");
  info.mutable_max_completion_time()->set_nanoseconds(
    std::chrono::nanoseconds{3s}.count());
  launch(info, true, v1::TASK_RUNNING, 0, 2h);
  started("t");
  EXPECT_EQ(machine_.next_deadline(), now_);
}

} // namespace
} // namespace agora
