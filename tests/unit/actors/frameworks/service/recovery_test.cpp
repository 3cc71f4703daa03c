// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/frameworks/service/service_fixture.hpp"

namespace agora::service {
namespace {

using testing::HasSubstr;

class RecoveryTest : public ServiceTest {
protected:
  /// A new scheduler loads `backup`, and is told of the orphans.
  void restore(uint64_t generation = 2) {
    pass(1'000);
    stored = backup;
    fail_over(generation);
    page.set_unconfirmed(true);
    list();
  }

  void list() {
    v1::scheduler::Event event;
    event.set_type(v1::scheduler::Event::ORPHANS_CHANGED);
    handle(event);
    event.set_type(v1::scheduler::Event::ORPHANS);
    *event.mutable_orphans() = page;
    // The first may answer an earlier call.
    handle(event);
    handle(event);
  }

  void add_orphan(const std::string& id, bool has_data = true) {
    const auto& task = tasks.at(id);
    auto& orphan = *page.add_orphans();
    *orphan.mutable_status()->mutable_task_id() = task.task_id();
    orphan.mutable_status()->set_state(v1::TASK_RUNNING);
    if (has_data)
      return orphan.set_recovery_data(task.recovery_data());
    (*orphan.mutable_task() = task).clear_recovery_data();
    orphan.mutable_agent()->set_hostname(host_of(task));
  }

  /// Deploys /app, and returns one of its tasks.
  std::string run(const std::string& fields) {
    put("/app", fields);
    converge();
    return tasks.begin()->first;
  }

  catalog::Service routed() const {
    const auto& table = machine->view().context.table;
    return catalog_entry(table, table.services.at("/app"))
      .value_or(catalog::Service{});
  }

  /// Restores a backup of three instances of "a", after a canary "b" has begun
  /// and `meanwhile` has happened.
  void restore_during_canary(const std::function<void()>& meanwhile = [] {}) {
    run("'cmd': 'a', 'instances': 3");
    backup = stored;
    auto known = tasks;
    run(tried);
    meanwhile();
    for (const auto& entry : tasks)
      if (!known.contains(entry.first))
        add_orphan(entry.first);
    restore();
    for (const auto& entry : known)
      update(entry.first,
             tasks.contains(entry.first) ? v1::TASK_RUNNING : v1::TASK_GONE);
  }

  size_t count_ready() const {
    return std::ranges::count(routed().instances(), catalog::Instance::READY,
                              &catalog::Instance::state);
  }

  const std::string tried = "'cmd': 'b', 'canary': {'steps': [{'percent': 0}]}";
  const std::string single
    = "'cmd': 'a', 'upgradeStrategy': {'minimumHealthCapacity': 0, "
      "'maximumOverCapacity': 0}";
  const std::string strict = single + ", 'unreachableStrategy': 'disabled'";
  const std::string web
    = "'labels': {'HAPROXY_0_VHOST': 'shop'}, 'portDefinitions': [{'protocol': "
      "'udp'}, {'name': 'b', 'port': 12345}]";
  std::map<std::string, std::string> backup;
  v1::scheduler::Event::Orphans page;
};

TEST_F(RecoveryTest, AtMostOneAppWaitsForTheConfirmation) {
  restore();
  put("/app", strict);
  put("/plain", "'cmd': 'plain'");
  pass(86'400'000);
  fail_over(2);
  list();
  converge();
  EXPECT_EQ(count_by(command_of), (counts{{"plain", 1}}));
  EXPECT_THAT(explanation_of("/app"), HasSubstr("agora orphans confirm"));
  page.set_unconfirmed(false);
  list();
  converge();
  EXPECT_EQ(count_by(command_of), (counts{{"a", 1}, {"plain", 1}}));
}

TEST_F(RecoveryTest, ACanaryThatWasPromotedSinceTheBackupKeepsItsInstances) {
  run("'cmd': 'a', 'instances': 3");
  run("'cmd': 'b', 'canary': {'steps': [{'percent': 0}]}");
  backup = stored;
  auto known = tasks;
  request("POST", "/agora/promote/app");
  converge();
  for (const auto& entry : tasks)
    if (!known.contains(entry.first))
      add_orphan(entry.first);
  restore();
  for (const auto& entry : known)
    update(entry.first,
           tasks.contains(entry.first) ? v1::TASK_RUNNING : v1::TASK_GONE);
  for (const auto& entry : tasks)
    update(entry.first, v1::TASK_RUNNING);
  converge();
  EXPECT_EQ(count_by(command_of), (counts{{"b", 3}}));
}

TEST_F(RecoveryTest, ALostCanaryGetsNoRequestsAndIsNotAdopted) {
  restore_during_canary();
  EXPECT_EQ(count_ready(), 3U);
  EXPECT_EQ(get("/v2/tasks")["tasks"].items().size(), 3U);
  EXPECT_THAT(explanation_of("/app"), HasSubstr("interrupted its canary"));
  auto stable = std::ranges::find_if(tasks, [](const auto& entry) {
    return command_of(entry.second) == "a";
  });
  update(std::string{stable->first}, v1::TASK_GONE);
  converge();
  EXPECT_EQ(count_by(command_of), (counts{{"a", 3}}));
}

TEST_F(RecoveryTest, ALostCanaryRepeatsItsStepsWhenItIsDeployedAgain) {
  restore_during_canary();
  run(tried);
  EXPECT_EQ(count_by(command_of), (counts{{"a", 3}, {"b", 1}}));
  EXPECT_EQ(count_ready(), 3U);
  EXPECT_EQ(get("/agora/canary/app")["canary"]["state"].text(), "paused");
}

TEST_F(RecoveryTest, ALostCanaryWhoseUpgradeHadBegunStaysRouted) {
  restore_during_canary([this] {
    request("POST", "/agora/promote/app");
    for (const auto& task : offer())
      update(task, v1::TASK_RUNNING);
    pass(10'000);
  });
  EXPECT_EQ(count_ready(), tasks.size());
}

TEST_F(RecoveryTest, ResidentAndNumberedAppsWaitOnlyForAMinute) {
  restore();
  offered_role = "r";
  put("/db", "'cmd': 'a', 'role': 'r', 'container': {'volumes': "
             "[{'containerPath': 'd', 'persistent': {'size': 1}}]}");
  put("/peers", "'cmd': 'a', 'role': 'r', 'numbered': true");
  pass(59'999);
  EXPECT_TRUE(offer().empty());
  pass(1);
  EXPECT_EQ(offer().size(), 2U);
}

TEST_F(RecoveryTest, InstanceOfALateAgentEndsTheWaitAndHeals) {
  auto task = run(strict);
  restore();
  auto deployment = put("/app", strict);
  EXPECT_TRUE(offer().empty());
  add_orphan(task);
  list();
  EXPECT_EQ(outcome_of(deployment), "SUCCEEDED");
  put("/app", "'instances': 3");
  update(task, v1::TASK_KILLED);
  converge();
  EXPECT_EQ(tasks.size(), 1U);
}

TEST_F(RecoveryTest, RestoreUnderAnOlderReleaseNeedsNoConfirmation) {
  fail_over(2);
  list();
  page.set_unconfirmed(true);
  list();
  put("/app", strict);
  EXPECT_EQ(offer().size(), 1U);
}

TEST_F(RecoveryTest, WaitCountsFromTheRecoveryAtAFutureGeneration) {
  restore(2 * now);
  put("/app", single
                + ", 'unreachableStrategy': {'inactiveAfterSeconds': 30, "
                  "'expungeAfterSeconds': 30}");
  EXPECT_THAT(explanation_of("/app"), HasSubstr(format_time(now + 90'000)));
  pass(89'999);
  EXPECT_TRUE(offer().empty());
  pass(1);
  EXPECT_EQ(offer().size(), 1U);
}

TEST_F(RecoveryTest, LateOrphanStopsItsReplacementAtAFutureGeneration) {
  auto first = run(single);
  backup = stored;
  update(first, v1::TASK_KILLED);
  auto orphan = offer().at(0);
  restore(2 * now);
  update(first, v1::TASK_DROPPED);
  auto replacement = offer().at(0);
  report_health(replacement, true);
  add_orphan(orphan);
  list();
  EXPECT_EQ(killed, std::set{replacement});
}

TEST_F(RecoveryTest, OrphanWithoutADefinitionIsRoutedAndAdoptedByTheSameOne) {
  auto task = run(web + ", 'cmd': 'a'");
  auto before = routed();
  add_orphan(task, false);
  restore();
  before.mutable_definition()->set_is_inferred(true);
  before.mutable_instances(0)->set_version(routed().instances(0).version());
  before.mutable_instances(0)->set_config(before.instances(0).version());
  EXPECT_EQ(routed().DebugString(), before.DebugString());
  EXPECT_THAT(explanation_of("/app"), HasSubstr("until you deploy it"));
  EXPECT_EQ(outcome_of(put("/app", web + ", 'cmd': 'a'")), "SUCCEEDED");
  EXPECT_TRUE(offer().empty());
  EXPECT_TRUE(killed.empty());
  EXPECT_FALSE(routed().definition().is_inferred());
}

TEST_F(RecoveryTest, InferredDefinitionIsUpgradedAndNeverLaunched) {
  auto task = run(web + ", 'cmd': 'a'");
  add_orphan(task, false);
  page.mutable_orphans(0)->set_approved(true);
  restore();
  EXPECT_EQ(request("GET", "/v2/apps/app").status, 404);
  auto deployment = put("/app", web + ", 'cmd': 'b'");
  EXPECT_EQ(offer().size(), 1U);
  EXPECT_TRUE(killed.empty());
  EXPECT_THAT(request("DELETE", "/v2/deployments/" + deployment).raw.body,
              HasSubstr("has lost the definition"));
  update(task, v1::TASK_KILLED);
  converge();
  EXPECT_EQ(count_by(command_of), (counts{{"b", 1}}));
}

TEST_F(RecoveryTest, TenantThatHasLostItsRangeKeepsTheServicePortsInUse) {
  add_orphan(run(web + ", 'cmd': 'a'"));
  scope.service_ports.emplace();
  restore();
  EXPECT_EQ(outcome_of(put("/app", web + ", 'cmd': 'a'")), "SUCCEEDED");
  EXPECT_EQ(routed().definition().ports(0).service_port(), 10'000U);
}

TEST_F(RecoveryTest, UnverifiedTaskKeepsADeploymentFromStartingBesideIt) {
  page.add_unverified()->set_value(run(single));
  restore();
  EXPECT_THAT(request("PUT", "/v2/apps/app", "{'cmd': 'a'}").raw.body,
              HasSubstr("agora orphans adopt"));
  page.clear_unverified();
  list();
  EXPECT_EQ(request("PUT", "/v2/apps/app", "{'cmd': 'a'}").status, 201);
}

} // namespace
} // namespace agora::service
