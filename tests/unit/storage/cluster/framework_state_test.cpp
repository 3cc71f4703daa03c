// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/cluster/rules/cluster_rules.hpp"
#include "tests/unit/storage/cluster/cluster_fixture.hpp"

#include <google/protobuf/stubs/logging.h>

namespace agora {
namespace {

constexpr cluster_limits tight_limits{.state_value_bytes = 10,
                                      .state_keys = 3,
                                      .state_bytes = 25,
                                      .state_outcomes = 4};

class FrameworkState : public cluster_test {
public:
  explicit FrameworkState(cluster_limits limits = {}) : cluster_test(limits) {
    // nop
  }

  const framework_space& space() const {
    return state.find_framework(plain)->space;
  }

  /// What the key holds; "-" if it is not there.
  std::string at(const std::string& key) const {
    auto* found = space().find(key);
    return found != nullptr ? found->value : "-";
  }

  /// Applies the driver's next request.
  /// @returns its outcome.
  cluster::FrameworkStateOutcome change(const std::string& key,
                                        std::optional<std::string> value,
                                        std::optional<uint64_t> expected = {}) {
    auto out = accepted(changes_state(plain, ++requests, key, value, expected));
    EXPECT_TRUE(out.state_changed);
    return out.state_changed ? out.state_changed->outcome
                             : cluster::FrameworkStateOutcome{};
  }

  errc code_of_outcome(const cluster::FrameworkStateOutcome& outcome) {
    EXPECT_EQ(outcome.has_code(), !outcome.text().empty());
    EXPECT_NE(outcome.has_code(), outcome.has_version());
    return outcome.has_code() ? parse_errc(outcome.code()).value_or(errc::none)
                              : errc::none;
  }

  uint64_t requests = 0;
};

TEST_F(FrameworkState, IsStoredUnderTheIndexOfItsEntry) {
  auto out = accepted(changes_state(plain, 1, "jobs/1", "one"));
  ASSERT_TRUE(out.state_changed);
  auto& changed = *out.state_changed;
  EXPECT_EQ(changed.framework, plain);
  EXPECT_EQ(changed.outcome.request(), 1u);
  EXPECT_EQ(changed.outcome.version(), out.index);
  EXPECT_TRUE(changed.changed);
  EXPECT_EQ(changed.key, "jobs/1");
  ASSERT_NE(changed.value, nullptr);
  EXPECT_EQ(*changed.value, "one");
  EXPECT_EQ(space().find("jobs/1")->version, out.index);
  EXPECT_EQ(space().bytes, 9u);
  out = accepted(changes_state(plain, 2, "jobs/1", ""));
  EXPECT_EQ(at("jobs/1"), "");
  EXPECT_EQ(space().find("jobs/1")->version, out.index);
  EXPECT_EQ(space().bytes, 6u);
}

TEST_F(FrameworkState, IsErasedAndItsVersionsNeverComeAgain) {
  auto first = change("key", "value").version();
  auto out = accepted(changes_state(plain, ++requests, "key", std::nullopt));
  EXPECT_TRUE(out.state_changed->changed);
  EXPECT_EQ(out.state_changed->value, nullptr);
  EXPECT_GT(out.state_changed->outcome.version(), first);
  EXPECT_EQ(at("key"), "-");
  EXPECT_EQ(space().bytes, 0u);
  // What is not there is erased without a change.
  out = accepted(changes_state(plain, ++requests, "key", std::nullopt));
  EXPECT_FALSE(out.state_changed->changed);
  EXPECT_EQ(out.state_changed->outcome.version(), out.index);
  EXPECT_GT(change("key", "value").version(), out.index);
}

TEST_F(FrameworkState, IsComparedBeforeItIsSet) {
  auto first = change("key", "one", 0);
  EXPECT_EQ(code_of_outcome(first), errc::none);
  auto second = change("key", "two", 0);
  EXPECT_EQ(code_of_outcome(second), errc::conflict);
  EXPECT_EQ(second.found_version(), first.version());
  EXPECT_NE(second.text().find("key"), std::string::npos);
  EXPECT_EQ(at("key"), "one");
  auto third = change("key", "three", first.version());
  EXPECT_EQ(code_of_outcome(third), errc::none);
  auto fourth = change("key", std::nullopt, first.version());
  EXPECT_EQ(code_of_outcome(fourth), errc::conflict);
  EXPECT_EQ(fourth.found_version(), third.version());
  EXPECT_EQ(at("key"), "three");
  EXPECT_EQ(code_of_outcome(change("key", std::nullopt, third.version())),
            errc::none);
  auto gone = change("key", "four", third.version());
  EXPECT_EQ(code_of_outcome(gone), errc::conflict);
  EXPECT_TRUE(gone.has_found_version());
  EXPECT_EQ(gone.found_version(), 0u);
  EXPECT_EQ(at("key"), "-");
  EXPECT_EQ(code_of_outcome(change("key", std::nullopt, 0)), errc::none);
}

TEST_F(FrameworkState, ARequestHasOneEffect) {
  auto once = changes_state(plain, 5, "key", "one");
  auto stored_at = accepted(once).index;
  accepted(changes_state(plain, 6, "key", "two"));
  EXPECT_EQ(rejected(once), errc::already_exists);
  EXPECT_EQ(at("key"), "two");
  // The outcome is still there for who asks.
  auto* known = find_state_outcome(space(), 77, 5);
  ASSERT_NE(known, nullptr);
  EXPECT_EQ(known->version(), stored_at);
  // A conflict is an outcome as well, and stays one.
  auto conflict = changes_state(plain, 7, "key", "three", 1);
  accepted(conflict);
  accepted(changes_state(plain, 8, "key", std::nullopt));
  EXPECT_EQ(rejected(conflict), errc::already_exists);
  EXPECT_EQ(find_state_outcome(space(), 77, 7)->code(), "conflict");
  // One that was never seen, and comes after later ones, has no effect either.
  EXPECT_EQ(rejected(changes_state(plain, 3, "key", "late")),
            errc::already_exists);
  EXPECT_EQ(find_state_outcome(space(), 77, 3), nullptr);
  EXPECT_EQ(at("key"), "-");
}

TEST_F(FrameworkState, OutcomesAreForgottenOnceTheyWereHeard) {
  for (int i = 0; i < 4; ++i)
    change("key", "value");
  EXPECT_EQ(space().client.outcomes_size(), 4);
  auto fifth = changes_state(plain, 5, "key", "value");
  fifth.mutable_framework_state_changed()->set_answered_below(4);
  accepted(fifth);
  EXPECT_EQ(find_state_outcome(space(), 77, 3), nullptr);
  EXPECT_NE(find_state_outcome(space(), 77, 4), nullptr);
  EXPECT_EQ(rejected(changes_state(plain, 3, "key", "late")),
            errc::already_exists);
  // Nobody has heard of what is only being judged.
  auto sixth = changes_state(plain, 6, "key", "value");
  sixth.mutable_framework_state_changed()->set_answered_below(100);
  accepted(sixth);
  EXPECT_EQ(space().client.outcomes_size(), 1);
  EXPECT_NE(find_state_outcome(space(), 77, 6), nullptr);
}

TEST_F(FrameworkState, ANewDriverBeginsAnew) {
  change("key", "one");
  change("key", "two");
  auto other = changes_state(plain, 1, "key", "three");
  other.mutable_framework_state_changed()->set_client(78);
  accepted(other);
  EXPECT_EQ(at("key"), "three");
  EXPECT_EQ(space().client.client(), 78u);
  EXPECT_EQ(space().client.newest(), 1u);
  EXPECT_EQ(space().client.outcomes_size(), 1);
  EXPECT_EQ(rejected(other), errc::already_exists);
}

TEST_F(FrameworkState, OutcomesStayWhenTheirDriverSubscribesAgain) {
  accepted(subscribed_by(77, plain));
  auto once = changes_state(plain, 1, "key", "one");
  once.mutable_framework_state_changed()->set_incarnation(2);
  accepted(once);
  accepted(subscribed_by(77, plain, true));
  EXPECT_NE(find_state_outcome(space(), 77, 1), nullptr);
  // Another one has asked nothing yet.
  accepted(subscribed_by(78, plain));
  EXPECT_EQ(space().client.client(), 78u);
  EXPECT_EQ(space().client.newest(), 0u);
  EXPECT_EQ(at("key"), "one");
}

TEST_F(FrameworkState, WhoDoesNotHoldTheFrameworkLeavesNoTrace) {
  accepted(subscribed(plain));
  EXPECT_EQ(rejected(changes_state(plain, 1, "key", "value")),
            errc::stale_incarnation);
  EXPECT_TRUE(space().empty());
  auto now = changes_state(plain, 1, "key", "value");
  now.mutable_framework_state_changed()->set_incarnation(2);
  accepted(now);
  EXPECT_EQ(rejected(changes_state(framework_id{"other"}, 1, "key", "value")),
            errc::not_found);
  // Whoever has lost its session still holds its framework.
  accepted(disconnected(plain, 2));
  now.mutable_framework_state_changed()->set_request(2);
  accepted(now);
}

TEST_F(FrameworkState, EndsWithTheFramework) {
  change("a/b", "value");
  change("c", "value");
  auto kept = changes_state(aware, 1, "a/b", "other");
  accepted(kept);
  accepted(ended(plain));
  EXPECT_TRUE(space().empty());
  EXPECT_EQ(space().bytes, 0u);
  for (auto& [key, value] : stored) {
    auto is_state = key.starts_with("framework_state/")
                    || key.starts_with("framework_client/");
    EXPECT_TRUE(!is_state || key.find(aware.text()) != std::string::npos)
      << key;
  }
  EXPECT_EQ(rejected(changes_state(plain, 3, "key", "value")), errc::conflict);
  EXPECT_EQ(state.find_framework(aware)->space.find("a/b")->value, "other");
}

TEST_F(FrameworkState, KeysAreNames) {
  // It complains of each that is no UTF-8.
  google::protobuf::LogSilencer silence;
  for (std::string good :
       {"a", "jobs/1/state", "ключ", "with spaces", ".", "a..b", "~!@"}) {
    EXPECT_FALSE(check_state_key(good)) << good;
    EXPECT_EQ(code_of_outcome(change(good, good)), errc::none);
  }
  EXPECT_FALSE(check_state_key(std::string(state_key_bytes, 'k')));
  for (std::string bad :
       {std::string{}, std::string(state_key_bytes + 1, 'k'), std::string{"/a"},
        std::string{"a/"}, std::string{"/"}, std::string{"a//b"},
        std::string{"a\nb"}, std::string{"a\0b", 3}, std::string{"a\x7f"},
        std::string{"a\xc2\x9b"}, std::string{"a\xff"}, std::string{"\xc3"}}) {
    EXPECT_EQ(code_of(check_state_key(bad)), errc::invalid_argument) << bad;
    EXPECT_EQ(rejected(changes_state(plain, ++requests, bad, "value")),
              errc::invalid_argument);
  }
  auto nobody = changes_state(plain, ++requests, "key", "value");
  nobody.mutable_framework_state_changed()->clear_client();
  EXPECT_EQ(rejected(nobody), errc::invalid_argument);
  EXPECT_EQ(rejected(changes_state(plain, 0, "key", "value")),
            errc::invalid_argument);
}

class FrameworkStateLimits : public FrameworkState {
public:
  FrameworkStateLimits() : FrameworkState(tight_limits) {
    // nop
  }
};

TEST_F(FrameworkStateLimits, AreOutcomesThatNameThem) {
  auto large = change("a", std::string(11, 'v'));
  EXPECT_EQ(code_of_outcome(large), errc::too_large);
  EXPECT_NE(large.text().find("11"), std::string::npos) << large.text();
  EXPECT_NE(large.text().find("10"), std::string::npos) << large.text();
  EXPECT_EQ(code_of_outcome(change("a", std::string(10, 'v'))), errc::none);
  EXPECT_EQ(code_of_outcome(change("b", std::string(10, 'v'))), errc::none);
  EXPECT_EQ(space().bytes, 22u);
  auto full = change("c", "333");
  EXPECT_EQ(code_of_outcome(full), errc::limit_reached);
  EXPECT_NE(full.text().find("25"), std::string::npos) << full.text();
  EXPECT_EQ(code_of_outcome(change("c", "22")), errc::none);
  EXPECT_EQ(space().bytes, 25u);
  // At the limit, what is there may be replaced and erased.
  EXPECT_EQ(code_of_outcome(change("a", std::string(10, 'w'))), errc::none);
  EXPECT_EQ(code_of_outcome(change("b", std::nullopt)), errc::none);
  EXPECT_EQ(code_of_outcome(change("d", "")), errc::none);
  auto keys = change("e", "");
  EXPECT_EQ(code_of_outcome(keys), errc::limit_reached);
  EXPECT_NE(keys.text().find("keys"), std::string::npos) << keys.text();
  EXPECT_EQ(at("e"), "-");
  // A conflict is told first.
  EXPECT_EQ(code_of_outcome(change("e", std::string(11, 'v'), 1)),
            errc::conflict);
}

TEST_F(FrameworkStateLimits, ForgetTheOldestOutcomes) {
  for (int i = 0; i < 6; ++i)
    change("a", "v");
  EXPECT_EQ(space().client.outcomes_size(), 4);
  EXPECT_EQ(find_state_outcome(space(), 77, 2), nullptr);
  EXPECT_NE(find_state_outcome(space(), 77, 3), nullptr);
  EXPECT_EQ(rejected(changes_state(plain, 2, "a", "late")),
            errc::already_exists);
}

} // namespace
} // namespace agora
