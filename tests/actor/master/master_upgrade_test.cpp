// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/actor/master/master_actor_fixture.hpp"

namespace agora::test {

namespace {

using namespace std::chrono_literals;

/// The master is a standby with a state of cluster version 10, which has one
/// agent and one framework.
class MasterUpgradeTest : public master_actor_fixture {
protected:
  void SetUp() override {
    settings.backup_before_raise = [this](uint32_t version) {
      backups.insert(version);
      return is_backup_written;
    };
    start_standby();
    cluster::Entry founded;
    founded.mutable_cluster_founded()->set_cluster_id("c1u57e12");
    cluster::Entry admitted;
    auto& agent = *admitted.mutable_agent_admitted();
    agent.set_uid("a1");
    agent.set_incarnation(1);
    *agent.mutable_info()
      = attach_message("a1", 1, "cpus:4;mem:1024").attach().info();
    cluster::Entry subscribed;
    *subscribed.mutable_framework_subscribed()->mutable_info()
      = subscribe_call().subscribe().framework_info();
    committed_entries old;
    for (auto* entry : {&founded, &admitted, &subscribed}) {
      entry->set_version(10);
      old.entries.push_back(next_entry(entry->SerializeAsString()));
    }
    log->last_proposed = log->last_committed;
    tell(master_, std::move(old));
    run();
    hold_log = true;
  }

  std::vector<cluster::Entry> proposed() const {
    std::vector<cluster::Entry> entries;
    for (const auto& proposal : log->proposals)
      for (const auto& payload : proposal)
        EXPECT_TRUE(entries.emplace_back().ParseFromString(payload));
    return entries;
  }

  void expect_only_raise_to(uint32_t version) {
    ASSERT_EQ(proposed().size(), 1U);
    EXPECT_EQ(proposed()[0].cluster_version_raised().version(), version);
  }

  void expect_only_term_start() {
    ASSERT_EQ(proposed().size(), 1U);
    EXPECT_TRUE(proposed()[0].has_term_started());
  }

  std::set<uint32_t> backups;
  bool is_backup_written = false;
};

TEST_F(MasterUpgradeTest, ServesAndTimesOutNothingWhileTheBackupFails) {
  lead(2);
  auto agent = attach("a2");
  pass(30min);
  EXPECT_TRUE(proposed().empty());
  EXPECT_TRUE(orders(agent).empty());
  is_backup_written = true;
  pass(1s);
  expect_only_raise_to(cluster_version);
  commit();
  pass(1s);
  expect_only_term_start();
  EXPECT_EQ(leaders(agent).back(), "leads 1.2");
  commit();
  pass(30min);
  EXPECT_TRUE(std::ranges::any_of(proposed(),
                                  [](const auto& entry) {
                                    return entry.has_agent_unreachable();
                                  }))
    << "the agent's time runs from the takeover";
}

TEST_F(MasterUpgradeTest, RaisesToThePreviousReleaseWithAQuorum) {
  is_backup_written = true;
  lead(2, 0);
  // The missing master returns before the raise is committed.
  lead(2);
  expect_only_raise_to(previous_release);
  commit();
  pass(1s);
  ASSERT_EQ(proposed().size(), 2U);
  EXPECT_TRUE(proposed()[0].has_term_started());
  EXPECT_EQ(proposed()[1].cluster_version_raised().version(), cluster_version);
  EXPECT_EQ(backups, (std::set{previous_release, cluster_version}));
}

TEST_F(MasterUpgradeTest, ProposesTheRaiseAgainAfterAFullLogOrAnElection) {
  is_backup_written = true;
  log->refusal = fail(errc::limit_reached, "full");
  lead(2);
  log->refusal = {};
  pass(1s);
  expect_only_raise_to(cluster_version);
  follow(other);
  pass(1s);
  EXPECT_TRUE(proposed().empty());
  lead(4);
  expect_only_raise_to(cluster_version);
  commit();
  pass(1s);
  expect_only_term_start();
  EXPECT_TRUE(failures.empty());
}

} // namespace

} // namespace agora::test
