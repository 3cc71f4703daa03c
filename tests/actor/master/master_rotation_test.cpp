// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0

// What masters refuse to issue around the retirement of a key.
#include "actors/master/access/cluster_authority.hpp"
#include "runtime/security/certificates.hpp"
#include "tests/actor/master/master_actor_fixture.hpp"

namespace agora {
namespace {

class MasterRotationTest : public test::master_actor_fixture {
protected:
  MasterRotationTest() {
    settings.authority = std::make_shared<cluster_authority>(
      new_key, nullptr, authority_settings{});
    settings.guard = std::make_shared<access_guard>(guard_options{});
  }

  std::string ask(const session::Principal& who,
                  const session::ToolRequest& request) {
    auto tool = open<session::ToolResponses>(
      session::TOOL, std::make_shared<session::Principal>(who));
    say(tool, request);
    auto answer = responses(tool).at(0);
    return answer.has_error() ? answer.error().code() : "ok";
  }

  std::string renew_certificate_of(const cluster_key& key) {
    session::Principal agent;
    agent.set_level(session::Principal::AGENT);
    agent.set_id("agent-1");
    agent.set_ca_fingerprint(certificate_fingerprint(key.ca()));
    session::ToolRequest request;
    auto& wanted = *request.mutable_issue_certificate();
    wanted.set_public_key(public_key_of(make_private_key()));
    wanted.add_hosts("worker");
    return ask(agent, request);
  }

  std::string list_agents(bool with_tickets) {
    session::Principal admin;
    admin.set_level(session::Principal::ADMIN);
    session::ToolRequest request;
    request.set_may_be_old(true);
    request.mutable_get_agents()->set_with_tickets(with_tickets);
    return ask(admin, request);
  }

  const cluster_key old_key = cluster_key::generate({});
  const cluster_key new_key = old_key.successor({});
};

TEST_F(MasterRotationTest, NoMasterRenewsACertificateOfARetiredCa) {
  start();
  EXPECT_EQ(renew_certificate_of(old_key), "unauthenticated");
  EXPECT_EQ(renew_certificate_of(new_key), "ok");
  follow(other);
  EXPECT_EQ(renew_certificate_of(old_key), "not_leader");
  EXPECT_EQ(renew_certificate_of(new_key), "ok");
}

TEST_F(MasterRotationTest, AStandbyWithTwoKeysIssuesNothing) {
  start();
  follow(other);
  EXPECT_EQ(list_agents(true), "ok");
  // Its log is now behind its key.
  auto& keys = settings.authority->keys();
  keys.switch_to(keys.stage(new_key.successor({})).fingerprint());
  EXPECT_EQ(renew_certificate_of(new_key), "not_leader");
  EXPECT_EQ(list_agents(true), "not_leader");
  EXPECT_EQ(list_agents(false), "ok");
}

} // namespace
} // namespace agora
