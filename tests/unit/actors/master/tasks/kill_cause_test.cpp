// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/tasks/task_kills.hpp"
#include "tests/unit/actors/master/sharing_fixture.hpp"
#include "tests/unit/storage/cluster/cluster_fixture.hpp"

namespace agora::test {

namespace {

class KillCauseTest : public SharingTest {
protected:
  KillCauseTest() {
    launch(framework, "t");
  }

  void set_mode(const std::string& fields) {
    EXPECT_EQ(error_of("set_maintenance { agent_id { value: '" + agent.id
                       + "' } mode: " + fields + " }"),
              "");
  }

  void kill_as_operator() {
    EXPECT_EQ(error_of("kill_task { framework_id { value: '" + framework.id
                       + "' } task_id { value: 't' } }"),
              "");
  }

  void drain_until_deadline() {
    set_mode("DRAINING deadline_ns: 1000 "
             "drain { max_grace_period { nanoseconds: 7 } }");
    bench.advance(1s);
  }

  /// The status that the framework gets.
  v1::TaskStatus end_task() {
    news(framework);
    report(agent, framework, "t", v1::TASK_KILLED, "u");
    return news(framework).at(0);
  }

  session::KillCause listed_cause() {
    return ask("get_tasks { ended: true }").tasks().tasks(0).kill_cause();
  }

  double kills(const std::string& cause) {
    auto response = ask("get_metrics {}");
    for (const auto& metric : response.metrics().metrics())
      if (metric.name() == "master/kills_" + cause)
        return metric.value();
    return -1;
  }

  peer agent = attach();
  peer framework = subscribe({"", {"*"}, 600, true, {capability::DRAIN_AWARE}});
};

TEST_F(KillCauseTest, AnOperatorsKillOnADrainingAgentIsNotBlamedOnTheDrain) {
  set_mode("DRAINING drain { max_grace_period { nanoseconds: 7 } }");
  kill_as_operator();
  EXPECT_EQ(find(framework, "t")->kill_policy->grace_period().nanoseconds(), 7);
  auto last = end_task();
  EXPECT_FALSE(last.has_reason());
  EXPECT_EQ(last.message(), "killed by an operator");
}

TEST_F(KillCauseTest, ADrainShortensAKillButKeepsItsCause) {
  bench.call(framework.session, kill_call(framework.id, "t"));
  drain_until_deadline();
  EXPECT_EQ(orders(agent), (words{"run t", "kill t", "kill t"}));
  EXPECT_EQ(listed_cause().kind(), session::KillCause::FRAMEWORK);
  EXPECT_EQ(listed_cause().requester(),
            find(framework, "t")->framework->info.name());
  EXPECT_EQ(kills("framework"), 1);
  EXPECT_EQ(kills("drain"), 0);
  EXPECT_FALSE(end_task().has_reason());
}

TEST_F(KillCauseTest, TheCauseOutlivesTheDrainTheLeaderAndTheTask) {
  drain_until_deadline();
  set_mode("ACTIVE");
  bench.restart();
  agent = attach("a1", "cpus:4;mem:1024", 1,
                 {held_task(framework.id, "t", v1::TASK_RUNNING)});
  framework = subscribe({framework.id, {"*"}, 600, true});
  auto last = end_task();
  EXPECT_EQ(last.reason(), v1::TaskStatus::REASON_AGENT_DRAINING);
  bench.call(framework.session, acknowledge_call(framework.id, last));
  bench.restart();
  EXPECT_EQ(find(framework, "t"), nullptr);
  EXPECT_EQ(listed_cause().kind(), session::KillCause::DRAIN);
}

TEST_F(KillCauseTest, ReconciliationKeepsADrainsReason) {
  drain_until_deadline();
  auto last = end_task();
  auto again = call_of(call::RECONCILE, framework.id);
  *again.mutable_reconcile()->add_tasks()->mutable_task_id() = last.task_id();
  bench.call(framework.session, acknowledge_call(framework.id, last));
  bench.call(framework.session, again);
  EXPECT_EQ(news(framework).at(0).reason(),
            v1::TaskStatus::REASON_AGENT_DRAINING);
}

// Nomad issue 23412, Marathon issue 1306: the memory limit was hidden.
TEST_F(KillCauseTest, ATaskThatFailsDuringItsKillKeepsItsOwnReason) {
  constexpr auto memory = v1::TaskStatus::REASON_CONTAINER_LIMITATION_MEMORY;
  drain_until_deadline();
  auto failed = status_message(framework.id, "t", v1::TASK_FAILED, "u");
  failed.mutable_statuses()->mutable_entries(0)->mutable_status()->set_reason(
    memory);
  bench.from_agent(agent.session, failed);
  auto last = news(framework).at(0);
  EXPECT_EQ(last.state(), v1::TASK_FAILED);
  EXPECT_EQ(last.reason(), memory);
}

TEST(StoredKillTest, WithoutACauseStillNamesADrain) {
  cluster_fixture log;
  log.version = 11;
  log.accepted(cluster_fixture::founded());
  auto agent = log.add_agent("a");
  auto key = log.start(log.add_framework(), agent, "t");
  cluster::Entry drain;
  drain.mutable_maintenance_set()->mutable_agent_id()->set_value(agent.text());
  drain.mutable_maintenance_set()->set_mode(session::SetMaintenance::DRAINING);
  log.accepted(drain);
  log.accepted(cluster_fixture::kill(key));
  v1::TaskStatus end;
  end.set_state(v1::TASK_KILLED);
  explain_kill(*log.state.find_task(key), end);
  EXPECT_EQ(end.reason(), v1::TaskStatus::REASON_AGENT_DRAINING);
}

} // namespace

} // namespace agora::test
