// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/master/master_fixture.hpp"

#include <gmock/gmock.h>

namespace agora::test {

namespace {

class BatchedUpdatesTest : public master_test {
protected:
  using lines = std::vector<std::string>;

  BatchedUpdatesTest() {
    launch(framework, {command_task("t", "", "cpus:1;mem:64"),
                       command_task("u", "", "cpus:1;mem:64")});
    orders(agent);
  }

  void pipeline() {
    session::SchedulerToMaster body;
    body.set_pipelined_updates(true);
    bench.from_scheduler(framework.session, body);
  }

  /// A task's whole life. Each uuid is the name of its state.
  session::AgentMessage life_of(const std::string& task) const {
    auto all
      = status_message(framework.id, task, v1::TASK_STARTING, "TASK_STARTING");
    auto& entry = *all.mutable_statuses()->mutable_entries(0);
    entry.mutable_status()->mutable_agent_id()->set_value(agent.id);
    for (auto state : {v1::TASK_RUNNING, v1::TASK_FINISHED}) {
      auto& later = *entry.add_later() = entry.status();
      later.set_state(state);
      later.set_uuid(v1::TaskState_Name(state));
    }
    return all;
  }

  peer agent = attach();
  peer framework = subscribe();
};

TEST_F(BatchedUpdatesTest, TasksShareAnEntryAndEndsWaitForIt) {
  pipeline();
  bench.hold_log = true;
  auto both = life_of("t");
  both.MergeFrom(life_of("u"));
  bench.from_agent(agent.session, both);
  EXPECT_EQ(bench.uncommitted(), 1U);
  EXPECT_EQ(states(framework), (lines{"t TASK_STARTING", "t TASK_RUNNING",
                                      "u TASK_STARTING", "u TASK_RUNNING"}));
  bench.commit();
  EXPECT_EQ(states(framework), (lines{"t TASK_FINISHED", "u TASK_FINISHED"}));
  EXPECT_EQ(orders(agent), lines{});
}

TEST_F(BatchedUpdatesTest, OnlyTheNewestUpdateHasAUuid) {
  pipeline();
  bench.from_agent(agent.session, life_of("t"));
  lines uuids;
  for (const auto& update : news(framework))
    uuids.push_back(update.uuid());
  EXPECT_EQ(uuids, (lines{"", "", "TASK_FINISHED"}));
}

TEST_F(BatchedUpdatesTest, OtherFrameworksGetOneUpdateAtATime) {
  bench.from_agent(agent.session, life_of("t"));
  EXPECT_EQ(states(framework), lines{"t TASK_STARTING"});
  EXPECT_EQ(find(framework, "t")->state, v1::TASK_STARTING);
}

TEST_F(BatchedUpdatesTest, RejectedPartLeavesTheOthers) {
  bench.hold_log = true;
  report(agent, framework, "t", v1::TASK_FAILED, "first");
  auto both = status_message(framework.id, "t", v1::TASK_FINISHED, "second");
  both.MergeFrom(status_message(framework.id, "u", v1::TASK_FINISHED, "end"));
  bench.from_agent(agent.session, both);
  bench.commit_all();
  EXPECT_EQ(states(framework), (lines{"t TASK_FAILED", "u TASK_FINISHED"}));
}

TEST_F(BatchedUpdatesTest, EndAppliesBehindAnOutdatedUpdate) {
  pipeline();
  bench.hold_log = true;
  report(agent, framework, "t", v1::TASK_RUNNING, "TASK_RUNNING");
  bench.from_agent(agent.session, life_of("t"));
  bench.commit_all();
  EXPECT_EQ(states(framework).back(), "t TASK_FINISHED");
}

TEST_F(BatchedUpdatesTest, NoEarlierStateFollowsTheEnd) {
  pipeline();
  bench.from_agent(agent.session, life_of("t"));
  news(framework);
  bench.from_agent(agent.session, life_of("t"));
  EXPECT_EQ(states(framework), lines{});
  EXPECT_THAT(orders(agent), testing::Contains("ack t"));
}

TEST_F(BatchedUpdatesTest, LaterUpdateCannotNameAnotherTask) {
  pipeline();
  auto all = life_of("t");
  auto& entry = *all.mutable_statuses()->mutable_entries(0);
  entry.mutable_later(0)->mutable_task_id()->set_value("u");
  bench.from_agent(agent.session, all);
  EXPECT_EQ(states(framework), lines{"t TASK_STARTING"});
}

TEST_F(BatchedUpdatesTest, FullEntryIsFollowedByAnother) {
  bench.hold_log = true;
  session::AgentMessage all;
  for (int i = 0; i <= updates_per_entry; ++i)
    all.MergeFrom(
      status_message(framework.id, "t", v1::TASK_RUNNING, std::to_string(i)));
  bench.from_agent(agent.session, all);
  EXPECT_EQ(bench.uncommitted(), 2U);
  bench.commit_all();
  EXPECT_EQ(find(framework, "t")->status_uuid(),
            std::to_string(updates_per_entry));
}

} // namespace

} // namespace agora::test
