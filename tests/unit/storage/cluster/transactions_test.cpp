// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/cluster/rules/cluster_rules.hpp"
#include "tests/unit/storage/cluster/cluster_fixture.hpp"

namespace agora {
namespace {

class StateTransactionTest : public cluster_test {
protected:
  StateTransactionTest()
    : cluster_test({.state_keys = 2, .keyed_state_keys = 3}) {
    // nop
  }

  struct operation {
    std::string key;
    std::optional<std::string> value = {};
    std::optional<uint64_t> expected = {};
  };

  cluster::Entry transaction(const framework_id& of,
                             const std::vector<operation>& all) {
    auto entry = changes_state(of, ++requests_, "", std::nullopt);
    for (const auto& one : all) {
      auto& added = *entry.mutable_framework_state_changed()->add_operations();
      added.set_key(one.key);
      if (one.value)
        added.set_value(*one.value);
      else if (!one.expected)
        added.set_erase(true);
      if (one.expected)
        added.set_expected_version(*one.expected);
    }
    return entry;
  }

  /// The outcome's code; empty for success.
  std::string transact(const framework_id& of,
                       const std::vector<operation>& all) {
    return accepted(transaction(of, all)).state_changed.value().outcome.code();
  }

  std::string keys() const {
    std::string all;
    for (const auto& entry : state.find_framework(plain)->space.values)
      all += entry.first;
    return all;
  }

  static cluster::Entry keyed(const std::string& key,
                              const framework_id& id = {}) {
    auto entry = subscribed(id);
    entry.mutable_framework_subscribed()->set_key(key);
    return entry;
  }

private:
  uint64_t requests_ = 0;
};

TEST_F(StateTransactionTest, AppliesAllOperationsOrNone) {
  EXPECT_EQ(transact(plain, {{"a", "1"}, {"b", "2"}}), "");
  auto stored_at = state.find_framework(plain)->space.find("b")->version;
  EXPECT_EQ(transact(plain, {{"a"}, {"b", {}, stored_at + 1}}), "conflict");
  EXPECT_EQ(transact(plain, {{"a"}, {"c", "3"}, {"d", "4"}}), "limit_reached");
  EXPECT_EQ(keys(), "ab");
  EXPECT_EQ(transact(plain, {{"c", "3", 0}, {"a"}, {"b", {}, stored_at}}), "");
  EXPECT_EQ(keys(), "bc");
}

TEST_F(StateTransactionTest, RefusesARepeatedKeyAndARepeatedRequest) {
  EXPECT_EQ(rejected(transaction(plain, {{"a", "1"}, {"a"}})),
            errc::invalid_argument);
  auto entry = transaction(plain, {{"a", "1"}});
  accepted(entry);
  EXPECT_EQ(rejected(entry), errc::already_exists);
}

TEST_F(StateTransactionTest, KeyNamesOneFrameworkUntilItEndsAndRaisesItsLimit) {
  auto first = accepted(keyed("k")).subscribed.value().framework;
  EXPECT_EQ(transact(first, {{"a", "1"}, {"b", "2"}, {"c", "3"}}), "");
  EXPECT_EQ(accepted(keyed("k")).subscribed.value().framework, first);
  EXPECT_EQ(rejected(transaction(first, {{"a"}})), errc::stale_incarnation);
  EXPECT_EQ(rejected(subscribed(first)), errc::conflict);
  EXPECT_EQ(rejected(keyed("k", plain)), errc::conflict);
  auto loaded = load(stored);
  EXPECT_EQ(find_keyed_framework(*loaded, "k")->id, first);
  cluster::Entry end;
  end.mutable_framework_ended()->mutable_framework_id()->set_value(
    first.text());
  accepted(end);
  EXPECT_NE(accepted(keyed("k")).subscribed.value().framework, first);
}

TEST(StateTransactionVersion, KeysAndTransactionsNeedVersion5) {
  cluster_fixture old;
  old.version = 4;
  old.accepted(cluster_fixture::founded());
  auto subscription = cluster_fixture::subscribed();
  subscription.mutable_framework_subscribed()->set_key("k");
  EXPECT_EQ(old.rejected(subscription), errc::version_mismatch);
  auto change
    = cluster_fixture::changes_state(old.add_framework(false), 1, "", {});
  change.mutable_framework_state_changed()->add_operations()->set_key("a");
  EXPECT_EQ(old.rejected(change), errc::version_mismatch);
}

} // namespace
} // namespace agora
