// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/master/sharing_fixture.hpp"

namespace agora::test {

namespace {

/// Two tenants whose schedulers are older than the leader. A scheduler's task
/// is named after its tenant: a1, a2, ...
class TenantUpgradeTest : public SharingTest {
protected:
  static constexpr auto old_release = "agorad 1 (commit f) committed 10";
  static constexpr auto new_release = "agorad 1 (commit e) committed 20";

  static master_settings upgraded() {
    master_settings settings;
    settings.release = new_release;
    return settings;
  }

  TenantUpgradeTest() : SharingTest(upgraded()) {
    start_agent(old_release);
    root = subscribe();
    for (const std::string name : {"a", "b"}) {
      auto what = call_of(call::SET_CHILD, root.id);
      auto& child = *what.mutable_set_child()->mutable_child();
      child.set_name(name);
      child.set_role(name);
      (*child.mutable_scheduler_resources())["cpus"] = 1;
      child.mutable_tenancy();
      bench.call(root.session, what);
      start_scheduler(name + "1", old_release);
    }
  }

  /// The tasks are unconfirmed, so the master keeps them.
  void start_agent(const char* software) {
    bench.advance(1ms);
    auto hello = message("a1", "cpus:10;mem:10000", ++incarnation, {});
    hello.mutable_attach()->set_software(software);
    agent.session = bench.open();
    bench.from_agent(agent.session, hello);
  }

  void use_role(const std::string& role) {
    auto update = call_of(call::UPDATE_FRAMEWORK, root.id);
    *update.mutable_update_framework()->mutable_framework_info()
      = subscribe_call({.id = root.id, .roles = {role}})
          .subscribe()
          .framework_info();
    bench.call(root.session, update);
    for (const auto& offer : offers_of(root))
      decline(root, offer);
    bench.call(root.session, call_of(call::REVIVE, root.id));
  }

  void start_scheduler(const std::string& task, const char* software) {
    auto name = task.substr(0, 1);
    use_role(name + "/_scheduler");
    launch_on(offers_of(root).at(0), root, {command_task(task, "", "cpus:1")});
    use_role("*");
    const auto* parent = bench.state().find_framework(framework_id{root.id});
    auto what = subscribe_call(
      {.id = parent->children.at(name)->id.text(), .roles = {name}});
    what.mutable_subscribe()->mutable_scheduler_task()->set_value(task);
    what.mutable_subscribe()->add_suppressed_roles(name);
    bench.call(schedulers[task] = bench.open(software), what);
  }

  /// The schedulers that are killed in that time; they end at once.
  words killed_within(std::chrono::seconds time) {
    session::SchedulerToMaster heartbeat;
    heartbeat.set_heartbeat(true);
    words killed;
    for (; time > 0s; time -= 1s) {
      bench.advance(1s);
      for (const auto& [task, number] : std::map{schedulers}) {
        bench.from_scheduler(number, heartbeat);
        if (!find(root, task)->kill_requested)
          continue;
        killed.push_back(task);
        bench.lose(number);
        report(agent, root, task, v1::TASK_KILLED, task);
        schedulers.erase(task);
      }
    }
    return killed;
  }

  peer agent;
  peer root;
  uint64_t incarnation = 0;
  std::map<std::string, session_number> schedulers;
};

TEST_F(TenantUpgradeTest, SchedulersFollowTheirAgentOneAtATime) {
  start_agent(old_release);
  EXPECT_EQ(killed_within(10s), words{});
  start_agent(new_release);
  ASSERT_EQ(killed_within(30s), words{"a1"});
  start_scheduler("a2", new_release);
  ASSERT_EQ(killed_within(10s), words{"b1"});
  start_scheduler("b2", new_release);
  EXPECT_EQ(killed_within(10s), words{});
}

TEST_F(TenantUpgradeTest, SchedulerThatStaysOldIsNotRestartedAgain) {
  start_agent(new_release);
  ASSERT_EQ(killed_within(10s), words{"a1"});
  start_scheduler("a2", old_release);
  ASSERT_EQ(killed_within(10s), words{"b1"});
  start_scheduler("b2", old_release);
  start_agent(new_release);
  EXPECT_EQ(killed_within(10s), words{});
}

TEST_F(TenantUpgradeTest, SchedulerThatDoesNotReturnHoldsTheOthersForAWhile) {
  start_agent(new_release);
  EXPECT_EQ(killed_within(tenant_upgrade_handler::return_timeout), words{"a1"});
  EXPECT_EQ(killed_within(10s), words{"b1"});
}

TEST_F(TenantUpgradeTest, WaitsForTheParent) {
  bench.lose(root.session);
  start_agent(new_release);
  EXPECT_EQ(killed_within(10s), words{});
  root = subscribe({.id = root.id});
  EXPECT_EQ(killed_within(10s), words{"a1"});
}

} // namespace

} // namespace agora::test
