// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/security/access_guard.hpp"

#include <gmock/gmock.h>

namespace agora {

namespace {

class AccessGuardTest : public testing::Test {
protected:
  /// As an HTTP server does, it audits what is refused.
  errc attempt(const std::string& token,
               const std::string& address = "10.0.0.9") {
    auto code = errc::none;
    guard_->authenticate({address, true, false, {}, token},
                         [&](const result<principal_ptr>& who) {
                           code = who ? errc::none : code_of(who.error());
                         });
    session::Principal stranger;
    stranger.set_address(address);
    if (code == errc::unauthenticated)
      guard_->audit(
        make_audit_record(stranger, "GET", "/", "", fail(code, "wrong")));
    return code;
  }

  std::chrono::steady_clock::time_point now_;
  int checks_ = 0;
  errc verdict_on_good_ = errc::none;
  guard_ptr guard_ = std::make_shared<access_guard>(guard_options{
    .tls = {},
    .checker = {[this](const peer_credential& shown, const auto&,
                       const auto& done) {
      ++checks_;
      auto code
        = shown.token == "good" ? verdict_on_good_ : errc::unauthenticated;
      done(code == errc::none ? result<session::TokenInfo>{session::TokenInfo{}}
                              : fail(code, "no"));
    }},
    .now = [this] {
      return now_;
    }});
};

TEST_F(AccessGuardTest, AFloodCostsTheMastersNothingAndLocksNoKnownTokenOut) {
  EXPECT_EQ(attempt("good"), errc::none);
  for (int i = 0; i < 1000; ++i)
    EXPECT_EQ(attempt(std::to_string(i)), i < access_guard::failures_burst
                                            ? errc::unauthenticated
                                            : errc::limit_reached);
  EXPECT_EQ(checks_, 1 + access_guard::failures_burst);
  EXPECT_EQ(attempt("good"), errc::none);
  EXPECT_EQ(attempt("bad", "10.0.0.10"), errc::unauthenticated);
  EXPECT_THAT(guard_->take_audit().back().refusal(),
              testing::StartsWith("980 more"));
  now_ += std::chrono::seconds{1};
  EXPECT_EQ(attempt("bad"), errc::unauthenticated);
}

TEST_F(AccessGuardTest, AStreamEndsOnRevocationButNotOnAnOutage) {
  int ended = 0;
  const peer_credential shown{"10.0.0.9", true, false, {}, "good"};
  auto count = [&](const status&) {
    ++ended;
  };
  auto lease = guard_->watch(shown, count);
  guard_->watch(shown, count).reset();
  for (auto verdict : {errc::none, errc::unreachable, errc::unauthenticated,
                       errc::unauthenticated}) {
    verdict_on_good_ = verdict;
    guard_->recheck(false);
    EXPECT_EQ(ended, verdict == errc::unauthenticated ? 1 : 0);
  }
}

} // namespace

} // namespace agora
