// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/security/master_checker.hpp"

#include <gtest/gtest.h>

namespace agora {
namespace {

result<session::TokenInfo> verdict_of(errc code) {
  if (code == errc::none)
    return session::TokenInfo{};
  return fail(code, "refused");
}

/// The verdict of a standby that does not know a token at first, and says
/// `later` of it once the leader has said `told`.
errc standby_verdict(errc told, errc later) {
  auto own = errc::not_leader;
  auto leader = [&](const auto&, const auto&, const auto& done) {
    own = later;
    done(verdict_of(told));
  };
  auto verdict = errc::conflict;
  master_checker(
    [&](const auto&) {
      return verdict_of(own);
    },
    {leader})
    .check({}, {}, [&](const result<session::TokenInfo>& who) {
      verdict = who ? errc::none : code_of(who.error());
    });
  return verdict;
}

TEST(MasterCheckerTest, TheLeaderAdmitsATokenThatTheStandbyLacks) {
  EXPECT_EQ(standby_verdict(errc::none, errc::not_leader), errc::none);
}

TEST(MasterCheckerTest, EitherMastersRefusalStands) {
  EXPECT_EQ(standby_verdict(errc::unauthenticated, errc::none),
            errc::unauthenticated);
  EXPECT_EQ(standby_verdict(errc::none, errc::unauthenticated),
            errc::unauthenticated);
}

TEST(MasterCheckerTest, WithoutALeaderTheStandbyDecides) {
  EXPECT_EQ(standby_verdict(errc::unreachable, errc::none), errc::none);
  EXPECT_EQ(standby_verdict(errc::unreachable, errc::not_leader),
            errc::not_leader);
}

} // namespace
} // namespace agora
