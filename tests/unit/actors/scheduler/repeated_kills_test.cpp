// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

// A KILL that a master took along when it died must not be forgotten.
#include "actors/scheduler/driver_machine.hpp"
#include "actors/scheduler/scheduler_calls.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace agora {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using v1::scheduler::Call;
using v1::scheduler::Event;

const driver_machine::time_point leader_time{1h};

class RepeatedKills : public testing::Test {
protected:
  void SetUp() override {
    next_leader();
  }

  /// What the framework sends when a leader takes over from the last one: the
  /// types of the calls, and the task of each KILL.
  std::vector<std::string> next_leader() {
    machine_.session_down(leader_time);
    machine_.session_up(leader_time);
    Event event;
    event.set_type(Event::SUBSCRIBED);
    event.mutable_subscribed()->mutable_framework_id()->set_value("f1");
    machine_.receive(event, leader_time);
    return sent();
  }

  void kill(const std::string& task) {
    v1::TaskID id;
    id.set_value(task);
    EXPECT_FALSE(machine_.call(calls::kill(id), leader_time));
  }

  void shut_down(const std::string& executor) {
    v1::AgentID agent;
    agent.set_value("a1");
    v1::ExecutorID id;
    id.set_value(executor);
    EXPECT_FALSE(machine_.call(calls::shutdown(agent, id), leader_time));
  }

  void update(const std::string& task, v1::TaskState state) {
    Event event;
    event.set_type(Event::UPDATE);
    auto& status = *event.mutable_update()->mutable_status();
    status.mutable_task_id()->set_value(task);
    status.mutable_agent_id()->set_value("a1");
    status.set_state(state);
    machine_.receive(event, leader_time);
  }

  std::vector<std::string> sent() {
    std::vector<std::string> result;
    for (auto& call : machine_.take_calls())
      result.push_back(call.type() == Call::KILL
                         ? "KILL " + call.kill().task_id().value()
                         : Call::Type_Name(call.type()));
    return result;
  }

  static driver_machine driver_with_queue(size_t calls) {
    driver_options options;
    options.info.set_name("test");
    options.info.set_user("nobody");
    options.limits.queued_calls = calls;
    return driver_machine{options};
  }

  driver_machine machine_ = driver_with_queue(1);
};

TEST_F(RepeatedKills, EachLeaderIsSentThoseOfTasksThatHaveNotEnded) {
  for (auto task : {"t1", "t2", "t3"}) {
    update(task, v1::TASK_RUNNING);
    kill(task);
  }
  EXPECT_THAT(sent(), ElementsAre("KILL t1", "KILL t2", "KILL t3"));
  // One has ended; one has not, though its agent has got the KILL.
  update("t1", v1::TASK_KILLED);
  update("t2", v1::TASK_KILLING);
  kill("t3"); // Not sent yet when the leader dies.
  EXPECT_THAT(next_leader(),
              ElementsAre("SUBSCRIBE", "KILL t2", "KILL t3", "RECONCILE"));
}

TEST_F(RepeatedKills, AnUnansweredReconcileIsRepeatedToo) {
  auto ask = calls::reconcile();
  ask.mutable_reconcile()->add_tasks()->mutable_task_id()->set_value("t1");
  EXPECT_FALSE(machine_.call(ask, leader_time));
  sent();
  EXPECT_THAT(next_leader(), ElementsAre("SUBSCRIBE", "RECONCILE"));
  update("t1", v1::TASK_UNKNOWN);
  EXPECT_THAT(next_leader(), ElementsAre("SUBSCRIBE"));
}

TEST_F(RepeatedKills, EachLaterLeaderIsAskedOnceForAllTasks) {
  const auto later = leader_time + task_watch::repeat_all_delay;
  EXPECT_FALSE(machine_.call(calls::reconcile(), leader_time));
  sent();
  for (auto asks_itself : {false, true, false}) {
    EXPECT_THAT(next_leader(), ElementsAre("SUBSCRIBE"));
    EXPECT_EQ(machine_.next_wakeup(), later);
    if (asks_itself) {
      EXPECT_FALSE(machine_.call(calls::reconcile(), leader_time));
    }
    machine_.tick(later);
    EXPECT_THAT(sent(), ElementsAre("RECONCILE"));
    EXPECT_FALSE(machine_.next_wakeup());
  }
}

TEST_F(RepeatedKills, AllThatIsWatchedCanBeKilledWhileNobodyLeads) {
  update("t1", v1::TASK_RUNNING);
  update("t2", v1::TASK_RUNNING);
  machine_.session_down(leader_time);
  kill("t0"); // Not watched: it takes the only place.
  kill("t1");
  kill("t2");
  EXPECT_THAT(next_leader(), ElementsAre("SUBSCRIBE", "KILL t1", "KILL t2",
                                         "KILL t0", "RECONCILE"));
}

TEST_F(RepeatedKills, ThoseOfUnwatchedTasksAreRepeatedUntilTheyEnd) {
  kill("t1");
  sent();
  kill("t2"); // Not sent yet when the leader dies.
  EXPECT_THAT(next_leader(), ElementsAre("SUBSCRIBE", "KILL t1", "KILL t2"));
  update("t1", v1::TASK_UNKNOWN);
  EXPECT_THAT(next_leader(), ElementsAre("SUBSCRIBE", "KILL t2"));
}

TEST_F(RepeatedKills, AShutdownIsRepeated) {
  shut_down("e1");
  sent();
  EXPECT_THAT(next_leader(), ElementsAre("SUBSCRIBE", "SHUTDOWN"));
}

TEST_F(RepeatedKills, AnUnsentShutdownStaysBehindEarlierCalls) {
  machine_ = driver_with_queue(2);
  next_leader();
  EXPECT_FALSE(machine_.call(calls::reconcile(), leader_time));
  shut_down("e1");
  EXPECT_THAT(next_leader(), ElementsAre("SUBSCRIBE", "RECONCILE", "SHUTDOWN"));
}

TEST_F(RepeatedKills, AnUnsentShutdownSurvivesAFullQueue) {
  EXPECT_FALSE(machine_.call(calls::reconcile(), leader_time));
  shut_down("e1");
  EXPECT_THAT(next_leader(), testing::Contains("SHUTDOWN"));
}

TEST_F(RepeatedKills, NoneHitsALaterTaskOrExecutorOfTheSameName) {
  kill("t1");
  shut_down("e1");
  v1::TaskInfo task;
  task.set_name("t1");
  task.mutable_task_id()->set_value("t1");
  task.mutable_agent_id()->set_value("a1");
  task.mutable_executor()->mutable_executor_id()->set_value("e1");
  Call launch;
  launch.set_type(Call::ACCEPT);
  launch.mutable_accept()->add_offer_ids()->set_value("o1");
  auto& operation = *launch.mutable_accept()->add_operations();
  operation.set_type(v1::Offer::Operation::LAUNCH);
  *operation.mutable_launch()->add_task_infos() = task;
  EXPECT_FALSE(machine_.call(launch, leader_time));
  EXPECT_THAT(sent(), ElementsAre("KILL t1", "SHUTDOWN", "ACCEPT"));
  EXPECT_THAT(next_leader(), ElementsAre("SUBSCRIBE", "RECONCILE"));
}

TEST_F(RepeatedKills, UnansweredOnesExpireWhileTheirLeaderLives) {
  Event heartbeat;
  heartbeat.set_type(Event::HEARTBEAT);
  kill("t1");
  machine_.receive(heartbeat, leader_time + recent_calls::period);
  kill("t2");
  sent();
  machine_.receive(heartbeat, leader_time + 2 * recent_calls::period);
  EXPECT_THAT(next_leader(), ElementsAre("SUBSCRIBE", "KILL t2"));
}

TEST_F(RepeatedKills, AStandbyForgetsThoseOfUnwatchedTasks) {
  kill("t1");
  machine_.session_up(leader_time);
  machine_.role_given({});
  sent();
  EXPECT_THAT(next_leader(), ElementsAre("SUBSCRIBE"));
}

} // namespace
} // namespace agora
