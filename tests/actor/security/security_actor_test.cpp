// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/security/security_actor.hpp"
#include "tests/support/deterministic_actors.hpp"

namespace agora {

namespace {

using namespace std::chrono_literals;

/// An agent whose certificates last ten minutes.
class SecurityActorTest : public test::deterministic_actors {
protected:
  void SetUp() override {
    certificate_keeper keeper{{}, {}, {"localhost"}};
    ASSERT_TRUE(keeper.load({}));
    ASSERT_FALSE(keeper.take(issue(keeper.request())));
    keeper.renew_by([this](const session::IssueCertificate& wanted,
                           const certificate_keeper::receiver& done) {
      if (++attempts <= failures)
        done(fail(errc::unreachable, "no master answers"));
      else
        done(issue(wanted));
    });
    guard_options options;
    options.tls = keeper.context();
    guard = std::make_shared<access_guard>(options);
    auto ask_masters = [this](const session::ToolRequest& request,
                              const master_link::callback& done) {
      audited += request.append_audit().records_size();
      done(session::ToolResponse{});
    };
    actor = spawn_security(
      system(), {std::move(keeper), {}, guard, ask_masters, {}, wall()});
  }

  void TearDown() override {
    actor.reset();
    deterministic_actors::TearDown();
  }

  session::IssuedCertificate issue(const session::IssueCertificate& wanted) {
    const certificate_terms terms{std::string{agent_unit},
                                  "agent",
                                  {"localhost"},
                                  wall_now(),
                                  wall_now() + 10min};
    session::IssuedCertificate issued;
    issued.set_certificate(
      *issue_certificate(authority, wanted.public_key(), terms));
    issued.set_ca(certificates_in(authority));
    return issued;
  }

  wall_time expiry() const {
    return read_certificate(guard->options().tls->material().certificate)
      ->until;
  }

  std::string authority = make_authority(wall_start);
  int failures = 0;
  int attempts = 0;
  int audited = 0;
  guard_ptr guard;
  owned_actor actor;
};

TEST_F(SecurityActorTest, RenewsInTimeAlthoughTheFirstAttemptsFail) {
  failures = 3;
  advance(4min);
  EXPECT_EQ(attempts, 0);
  advance(2min);
  EXPECT_EQ(attempts, 4);
  EXPECT_GT(expiry(), wall_start + 15min);
}

TEST_F(SecurityActorTest, RenewsInTimeAlthoughItsLaneHangsForAWhile) {
  hang_lane("node keys");
  advance(9min);
  EXPECT_EQ(expiry(), wall_start + 10min);
  release_lane("node keys");
  settle();
  EXPECT_EQ(attempts, 1);
  EXPECT_EQ(expiry(), wall_start + 19min);
}

TEST_F(SecurityActorTest, SendsAuditRecordsWhileItsLaneHangs) {
  hang_lane("node keys");
  advance(6min);
  guard->audit({});
  advance(1s);
  EXPECT_EQ(audited, 1);
}

} // namespace

} // namespace agora
