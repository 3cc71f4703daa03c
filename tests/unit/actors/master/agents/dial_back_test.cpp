// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/access/cluster_authority.hpp"
#include "actors/master/agents/dial_back.hpp"
#include "tests/unit/actors/master/master_fixture.hpp"

namespace agora::test {
namespace {

class DialBackTest : public master_test {
protected:
  DialBackTest() : master_test(secure_settings()) {
    attach("plain");
    for (const auto* uid : {"a1", "a2"}) {
      auto session = bench.open();
      bench.machine().session_opened(session, holder(uid));
      bench.from_agent(session, attach_message(uid, 1, "cpus:1;mem:64"));
    }
  }

  static master_settings secure_settings() {
    master_settings settings;
    settings.authority = std::make_shared<cluster_authority>(
      cluster_key::generate({}), nullptr, authority_settings{});
    return settings;
  }

  static principal_ptr holder(const std::string& certificate) {
    auto who = std::make_shared<session::Principal>();
    who->set_level(session::Principal::AGENT);
    who->set_id(certificate);
    return who;
  }

  std::string target(const principal_ptr& who, const std::string& expected) {
    auto found = dial_back_target(bench.state(), who, expected);
    return found ? to_string(*found) : "refused";
  }
};

TEST_F(DialBackTest, DialsTheCallersOwnAgent) {
  EXPECT_EQ(target(holder("a1"), "host-a1:5051"), "host-a1:5051");
  EXPECT_EQ(target(holder("a2"), ""), "host-a2:5051");
}

TEST_F(DialBackTest, RefusesAnyOtherAddress) {
  EXPECT_EQ(target(holder("a1"), "host-a2:5051"), "refused");
  EXPECT_EQ(target(holder("a1"), "host-a1:22"), "refused");
}

TEST_F(DialBackTest, RefusesACallerWithoutAnAgent) {
  EXPECT_EQ(target(holder("a3"), ""), "refused");
  EXPECT_EQ(target(holder(""), ""), "refused");
  EXPECT_EQ(target(nullptr, ""), "refused");
}

} // namespace
} // namespace agora::test
