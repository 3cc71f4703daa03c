// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/validation/policy_fields.hpp"
#include "storage/cluster/access/task_policies.hpp"
#include "tests/unit/storage/cluster/cluster_fixture.hpp"

namespace agora {

namespace {

class ClusterVersion : public ::testing::Test, public cluster_fixture {
protected:
  void found(uint32_t at) {
    version = at;
    cluster::Entry founded;
    founded.mutable_cluster_founded()->set_cluster_id("c1u57e12");
    accepted(founded);
  }

  static cluster::Entry raised(uint32_t to) {
    cluster::Entry entry;
    entry.mutable_cluster_version_raised()->set_version(to);
    return entry;
  }

  static cluster::Entry started(uint64_t term) {
    cluster::Entry entry;
    auto& epoch = *entry.mutable_term_started()->mutable_epoch();
    epoch.set_generation(1);
    epoch.set_term(term);
    return entry;
  }
};

TEST_F(ClusterVersion, IsThatOfTheFirstEntry) {
  found(oldest_cluster_version);
  EXPECT_EQ(state.version(), oldest_cluster_version);
}

TEST_F(ClusterVersion, SupportsAFeatureFromItsVersionOn) {
  EXPECT_FALSE(state.supports(feature::nesting));
  EXPECT_TRUE(state.will_support(feature::nesting));
  found(6);
  EXPECT_TRUE(state.supports(feature::sharing));
  EXPECT_FALSE(state.supports(feature::nesting));
  EXPECT_FALSE(state.will_support(feature::nesting));
  version = 7;
  accepted(raised(7));
  EXPECT_TRUE(state.supports(feature::nesting));
  EXPECT_TRUE(state.will_support(feature::nesting));
}

TEST_F(ClusterVersion, RejectsWhatIsNewerUntilItIsRaised) {
  found(oldest_cluster_version);
  version = cluster_version;
  EXPECT_EQ(rejected(started(1)), errc::version_mismatch);
  accepted(raised(cluster_version));
  EXPECT_EQ(state.version(), cluster_version);
  accepted(started(1));
  // What was proposed before, and comes behind, is understood all the same.
  version = oldest_cluster_version;
  accepted(started(2));
}

TEST_F(ClusterVersion, IsRaisedByEntriesThatOlderProgramsStopAt) {
  found(oldest_cluster_version);
  // An older program would take this for an entry of its own version.
  EXPECT_EQ(rejected(raised(cluster_version)), errc::invalid_argument);
  EXPECT_EQ(state.version(), oldest_cluster_version);
}

TEST_F(ClusterVersion, FourBringsFrameworksStateAndTheDigest) {
  found(3);
  auto framework = add_framework();
  EXPECT_EQ(state.chain_digest(), 0u);
  EXPECT_EQ(rejected(changes_state(framework, 1, "key", "value")),
            errc::version_mismatch);
  cluster::ClusterRecord record;
  ASSERT_TRUE(record.ParseFromString(stored["cluster"]));
  EXPECT_FALSE(record.has_digest());
  version = 4;
  accepted(raised(4));
  EXPECT_NE(state.chain_digest(), 0u);
  auto raised_to = state.chain_digest();
  accepted(changes_state(framework, 1, "key", "value"));
  EXPECT_NE(state.chain_digest(), raised_to);
  ASSERT_TRUE(record.ParseFromString(stored["cluster"]));
  EXPECT_EQ(record.digest(), state.chain_digest());
}

TEST_F(ClusterVersion, ThirteenExemptsOnlyTheTenantsThatExist) {
  found(12);
  auto root = add_framework();
  auto add_tenant = [&](const std::string& name) {
    cluster::Entry entry;
    auto& change = *entry.mutable_child_set();
    change.mutable_parent_id()->set_value(root.text());
    change.set_incarnation(1);
    change.mutable_child()->set_name(name);
    change.mutable_child()->set_role("dev/" + name);
    change.mutable_child()->mutable_tenancy();
    accepted(entry);
  };
  auto exemptions = [&](const std::string& role) {
    return exemptions_of(effective_policy(state, "dev/" + role)).size();
  };
  add_tenant("alpha");
  version = cluster_version;
  accepted(raised(cluster_version));
  add_tenant("later");
  EXPECT_EQ(exemptions("alpha"), 5U);
  EXPECT_EQ(exemptions("later"), 0U);
  accepted(ended(state.find_framework(root)->children.at("alpha")->id));
  add_tenant("alpha");
  EXPECT_EQ(exemptions("alpha"), 0U);
}

TEST_F(ClusterVersion, NeverGoesBack) {
  found(cluster_version);
  EXPECT_EQ(rejected(raised(cluster_version)), errc::conflict);
  version = oldest_cluster_version;
  EXPECT_EQ(rejected(raised(oldest_cluster_version)), errc::version_mismatch);
  EXPECT_EQ(state.version(), cluster_version);
}

} // namespace

} // namespace agora
