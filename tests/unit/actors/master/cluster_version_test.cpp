// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/machine/master_machine.hpp"
#include "tests/support/master_calls.hpp"

#include <gtest/gtest.h>

namespace agora {

namespace {

/// What the first entry of a log of that version leaves behind.
cluster_state founded_at(uint32_t version) {
  cluster_state state;
  cluster::Entry founded;
  founded.set_version(version);
  founded.mutable_cluster_founded()->set_cluster_id("c1u57e12");
  write_batch changes;
  auto applied = state.apply({1, 1, founded.SerializeAsString()}, changes);
  EXPECT_TRUE(applied.engaged());
  return state;
}

class leader {
public:
  explicit leader(cluster_state state, uint32_t understood = cluster_version,
                  master_settings settings = {})
    : machine_(std::move(settings), std::move(state), epoch{1, 2}, {}, {}) {
    machine_.begin("c1u57e12");
    understood_by_all(understood);
  }

  void understood_by_all(uint32_t version) {
    machine_.raise_version(version);
  }

  /// What it proposes now, and then applies.
  std::vector<cluster::Entry> proposed() {
    std::vector<cluster::Entry> entries;
    for (auto& payload : machine_.stamp(machine_.take_outbox().proposals)) {
      EXPECT_TRUE(entries.emplace_back().ParseFromString(payload));
      payloads_.push_back(std::move(payload));
    }
    return entries;
  }

  void apply() {
    for (auto& payload : std::exchange(payloads_, {})) {
      write_batch changes;
      EXPECT_FALSE(machine_.apply({++index_, 2, payload}, changes));
    }
  }

  cluster::Entry next() {
    cluster::Entry lost;
    machine_.session_opened(1);
    session::AgentToMaster body;
    auto& attach = *body.add_messages()->mutable_attach();
    attach.set_uid("uid");
    attach.mutable_info()->set_hostname("host");
    machine_.from_agent(1, body);
    auto entries = proposed();
    EXPECT_EQ(entries.size(), 1u);
    return entries.at(0);
  }

  const master_machine& machine() const {
    return machine_;
  }

  uint32_t version() const {
    return machine_.state().version();
  }

private:
  master_machine machine_;
  uint64_t index_ = 1;
  std::vector<std::string> payloads_;
};

TEST(cluster_version,
     of_an_older_log_is_raised_before_anything_new_is_written) {
  leader master{founded_at(previous_release)};
  auto entries = master.proposed();
  ASSERT_EQ(entries.size(), 2u);
  EXPECT_TRUE(entries[0].has_term_started());
  EXPECT_EQ(entries[0].version(), previous_release);
  EXPECT_EQ(entries[1].cluster_version_raised().version(), cluster_version);
  EXPECT_EQ(entries[1].version(), cluster_version);
  // Until it is applied, an older member must be able to follow.
  EXPECT_EQ(master.next().version(), previous_release);
  master.apply();
  EXPECT_EQ(master.version(), cluster_version);
  EXPECT_EQ(master.next().version(), cluster_version);
}

TEST(cluster_version, is_raised_once_to_what_all_members_understand) {
  leader master{founded_at(previous_release), 0};
  ASSERT_EQ(master.proposed().size(), 1u) << "one is away";
  master.understood_by_all(previous_release);
  EXPECT_TRUE(master.proposed().empty());
  master.understood_by_all(cluster_version + 1);
  master.understood_by_all(cluster_version);
  ASSERT_EQ(master.proposed().size(), 1u);
  master.apply();
  EXPECT_EQ(master.version(), cluster_version);
}

TEST(cluster_version, WaitsForItsBackupAndThenForAllMasters) {
  auto is_written = false;
  master_settings settings;
  settings.backup_before_raise = [&](uint32_t) {
    return is_written;
  };
  leader master{founded_at(cluster_version - 1), cluster_version, settings};
  EXPECT_EQ(master.proposed().size(), 1u);
  EXPECT_EQ(master.machine().awaited_version(), cluster_version);
  EXPECT_TRUE(master.machine().next_deadline());
  is_written = true;
  master.understood_by_all(0);
  EXPECT_EQ(master.machine().awaited_version(), 0u) << "a master went away";
  master.understood_by_all(cluster_version);
  EXPECT_TRUE(master.proposed().at(0).has_cluster_version_raised());
}

TEST(cluster_version, of_a_log_of_this_program_stays) {
  leader master{founded_at(cluster_version)};
  auto entries = master.proposed();
  ASSERT_EQ(entries.size(), 1u);
  EXPECT_TRUE(entries[0].has_term_started());
  EXPECT_EQ(entries[0].version(), cluster_version);
}

} // namespace

} // namespace agora
