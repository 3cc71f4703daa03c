// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/planning/volumes/target_planner.hpp"
#include "actors/scheduler_survey/backup_checks.hpp"
#include "runtime/resources/named_volumes.hpp"

#include <gmock/gmock.h>

namespace agora {
namespace {

using testing::ElementsAre;

class VolumeUsersTest : public testing::Test {
protected:
  VolumeUsersTest() {
    for (const auto* name : {"a", "b", "c"}) {
      auto& info = *planner.agents.add_agents()->mutable_info();
      info.mutable_id()->set_value(name);
      info.set_hostname(name);
    }
  }

  session::VolumeList::Volume& add_volume(const std::string& name,
                                          const std::string& agent) {
    auto& one = *planner.volumes.add_volumes();
    one.mutable_agent_id()->set_value(agent);
    *one.mutable_resource()
      = plan_named_volume("r", name, {}, scalar_amount::of_milli(1000))[1]
          .create()
          .volumes(0);
    return one;
  }

  void add_user(std::string fields) {
    fields = "{'id':'/app','role':'r','placement':{}," + fields + "}";
    std::ranges::replace(fields, '\'', '"');
    planner.users.push_back(*parse_json(fields));
  }

  volume::SetTransfer drain() const {
    volume::SetTransfer change;
    EXPECT_FALSE(planner.narrow_drain("a", change));
    return change;
  }

  std::string finding_at(int64_t minute) const {
    doctor::Diagnosis found;
    doctor::examine_backups(planner.volumes, planner.users, minute * 60'000,
                            found);
    return found.ShortDebugString();
  }

  target_planner planner;
};

TEST_F(VolumeUsersTest, ADrainKeepsTheVolumesOfAnAppOrAGroupTogether) {
  for (const auto* name : {"/x/1", "/y/1", "/y/2", "/z/1"})
    add_volume(name, "a");
  add_user("'volumes':['x_1','y_1'],'ports':[80]");
  auto change = drain();
  ASSERT_EQ(change.start_size(), 2);
  EXPECT_THAT(change.start(0).volumes(), ElementsAre("x_1", "y_1", "y_2"));
  EXPECT_THAT(change.start(0).ports(), ElementsAre(80));
}

TEST_F(VolumeUsersTest, UniqueCountsAPeerWhereItIsMovingTo) {
  add_volume("/1", "a");
  const auto& peer = add_volume("/2", "b");
  for (const std::string id : {"1", "2"})
    add_user("'placement':{'constraints':[{'field':'hostname','kind':'UNIQUE'}]"
             "},'volumes':['"
             + id + "']");
  EXPECT_THAT(drain().start(0).targets(), ElementsAre("a", "c"));
  auto& open = *planner.transfers.add_transfers()->mutable_transfer();
  open.set_role("r");
  open.set_target("c");
  *open.add_from() = peer.resource();
  EXPECT_THAT(drain().start(0).targets(), ElementsAre("a", "b"));
}

TEST_F(VolumeUsersTest, ADrainLeavesAMemberThatFitsNowhereElse) {
  for (const std::string agent : {"a", "b", "c"}) {
    add_volume("/" + agent, agent);
    add_user("'placement':{'constraints':[{'field':'hostname','kind':'UNIQUE'}]"
             "},'volumes':['"
             + agent + "']");
  }
  EXPECT_THAT(drain().start(0).targets(), ElementsAre("a"));
}

TEST_F(VolumeUsersTest, ADrainRefusesToLeaveAnAppsOnlyInstance) {
  add_volume("/1", "a");
  add_user("'placement':{'constraints':[{'field':'hostname','kind':'IS',"
           "'value':'a'}]},'volumes':['1']");
  // What a scale has left is no instance.
  add_volume("/2", "b");
  add_user("'isSuspended':true,'volumes':['2']");
  volume::SetTransfer change;
  EXPECT_EQ(code_of(planner.narrow_drain("a", change)), errc::conflict);
}

TEST_F(VolumeUsersTest, AMoveMeetsTheConstraintsOfAJob) {
  add_volume("/1", "a");
  add_user("'placement':{'constraints':[{'field':'hostname','kind':'IS',"
           "'value':'c'}]},'volumes':['1']");
  planner.jobs = std::exchange(planner.users, {});
  EXPECT_THAT(drain().start(0).targets(), ElementsAre("c"));
}

TEST_F(VolumeUsersTest, ABackupIsOverdueAfterItsPlannedTimeAndTimeout) {
  auto& data = add_volume("/1", "a");
  add_user("'volumes':['1']");
  EXPECT_THAT(finding_at(999), testing::HasSubstr("NOTE"));
  add_user("'backup':{'volumes':['1'],'schedule':'@hourly','timeoutSeconds':"
           "600,'since':'1970-01-01T01:30:00.000Z'}");
  EXPECT_EQ(finding_at(130), "");
  EXPECT_THAT(finding_at(131), testing::ContainsRegex("WARNING.*had none"));
  data.set_backed_up_ns(125 * 60'000'000'000);
  EXPECT_EQ(finding_at(190), "");
  EXPECT_THAT(finding_at(191), testing::ContainsRegex("WARNING.*66 minutes"));
}

} // namespace
} // namespace agora
