// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/rotation/rotation_planner.hpp"

#include <gmock/gmock.h>

namespace agora {

namespace {

using session::Rotation;
using testing::ElementsAre;
using testing::HasSubstr;

class RotationPlannerTest : public testing::Test {
protected:
  RotationPlannerTest() {
    rotation.set_new_key("key");
    facts.new_ca = "new";
    facts.old_ca = "old";
    ahead.set_stored_key("key");
    ahead.set_issuer("new");
    behind.set_issuer("old");
    behind.add_trusted("old");
    facts.masters = {{"m1", &ahead}, {"m2", &ahead}, {"m3", &ahead}};
  }

  rotation_plan plan(Rotation::Step step) {
    rotation.set_step(step);
    return plan_rotation(rotation, facts);
  }

  void force() {
    rotation.mutable_options()->set_force(true);
    facts.is_stalled = true;
  }

  Rotation rotation;
  rotation_facts facts;
  session::KeyReport ahead;
  session::KeyReport behind;
};

TEST_F(RotationPlannerTest, AMasterThatIsAwayHoldsUpOnlyTheFirstStep) {
  facts.masters[2] = {"m3", nullptr, false};
  EXPECT_THAT(plan(Rotation::DISTRIBUTE).waiting_for,
              ElementsAre("m3 is not connected"));
  EXPECT_FALSE(plan(Rotation::DISTRIBUTE).advances);
  EXPECT_TRUE(plan(Rotation::RENEW).advances);
  EXPECT_TRUE(plan(Rotation::RETIRE).advances);
}

TEST_F(RotationPlannerTest, PrepareStopsBeforeTheSwitch) {
  EXPECT_TRUE(plan(Rotation::DISTRIBUTE).advances);
  rotation.mutable_options()->set_prepare(true);
  EXPECT_FALSE(plan(Rotation::DISTRIBUTE).advances);
}

TEST_F(RotationPlannerTest, NamesTheNodesThatLagAndAsksTheAgents) {
  const session::KeyReport site;
  facts.agents = {{"a", &ahead}, {"b", &behind}, {"c"}, {"d", &site}};
  facts.servers = {{"s", &behind}};
  EXPECT_THAT(plan(Rotation::RENEW).waiting_for,
              ElementsAre(HasSubstr("s has a certificate"),
                          HasSubstr("b has a certificate"),
                          HasSubstr("c has not reported yet")));
  EXPECT_THAT(plan(Rotation::RETIRE).agents_to_ask, ElementsAre(1, 2));
}

TEST_F(RotationPlannerTest, ForceWaitsForAStallAndNamesWhoIsLeftOut) {
  facts.agents = {{"old"}};
  facts.unreachable_agents = {"off"};
  force();
  EXPECT_TRUE(plan(Rotation::RENEW).advances);
  EXPECT_THAT(
    plan(Rotation::RENEW).left_out,
    ElementsAre(HasSubstr("old: restart"), HasSubstr("off: restart")));
  facts.is_stalled = false;
  EXPECT_FALSE(plan(Rotation::RENEW).advances);
}

TEST_F(RotationPlannerTest, ForceSkipsNoMajoritySecretOrAdministrator) {
  force();
  auto whole = facts;
  facts.masters[0].report = facts.masters[1].report = &behind;
  EXPECT_FALSE(plan(Rotation::DISTRIBUTE).advances);
  (facts = whole).secrets_to_reseal = 1;
  EXPECT_FALSE(plan(Rotation::RENEW).advances);
  (facts = whole).keeps_admin = false;
  EXPECT_FALSE(plan(Rotation::RENEW).advances);
  (facts = whole).is_settled = false;
  EXPECT_FALSE(plan(Rotation::RENEW).advances);
}

} // namespace

} // namespace agora
