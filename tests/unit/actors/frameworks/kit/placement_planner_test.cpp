// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/kit/placement/placement_planner.hpp"
#include "runtime/resources/resources_codec.hpp"
#include "runtime/resources/resources_text.hpp"

#include <gmock/gmock.h>

#include <deque>

namespace agora::kit {
namespace {

class PlacementPlannerTest : public testing::Test {
protected:
  PlacementPlannerTest() {
    request.role = "*";
    request.needs.scalars = {1000};
    request.new_id = [] {
      return "id";
    };
  }

  v1::Offer& add_offer(const std::string& agent, const std::string& amount) {
    auto& made = wire_.emplace_back();
    made.mutable_agent_id()->set_value(agent);
    made.set_hostname(agent);
    made.mutable_allocation_info()->set_role(request.role);
    *made.mutable_resources() = resources_to_wire(*parse_resources(amount));
    offers.emplace_back(made);
    return made;
  }

  /// Sets `plan`, and returns its agents.
  std::string place(size_t count) {
    request.count = count;
    plan
      = placement_planner{request, offers, survey_, now}.plan(count, random_);
    std::string agents;
    for (const auto& one : plan.placements)
      agents += one.place.agent;
    std::ranges::sort(agents);
    return agents;
  }

  placement_request request;
  std::vector<open_offer> offers;
  placement_plan plan;
  int64_t now = 1;

private:
  std::deque<v1::Offer> wire_;
  room_survey survey_;
  std::mt19937_64 random_{1};
};

TEST_F(PlacementPlannerTest, OnlyAnAppliedPlanTakesResources) {
  add_offer("a", "cpus:2");
  add_offer("b", "cpus:1");
  EXPECT_EQ(place(4), "aab");
  EXPECT_EQ(plan.refusals.size(), 2U);
  EXPECT_EQ(place(2), "ab");
  EXPECT_TRUE(plan.refusals.empty());
  plan.apply(offers);
  EXPECT_EQ(place(4), "a");
}

TEST_F(PlacementPlannerTest, PackingFillsTheFullestAgentAndSparesGpus) {
  add_offer("a", "cpus:8");
  add_offer("b", "cpus:1;gpus:1");
  add_offer("c", "cpus:2");
  add_offer("d", "cpus:4");
  request.is_packed = true;
  EXPECT_EQ(place(5), "ccddd");
}

TEST_F(PlacementPlannerTest, RefusalsCountThePlansOwnPlacements) {
  add_offer("a", "cpus:3;mem:3;disk:3;gpus:3;ports:[1-3]");
  const std::vector<std::pair<task_needs, shortage>> rows{
    {{{2000}}, shortage::cpus},
    {{{0, 2000}}, shortage::mem},
    {{{0, 0, 1000}, {}, {{scalar_amount::of_milli(1000)}}}, shortage::disk},
    {{{0, 0, 0, 2000}}, shortage::gpus},
    {{{}, {0, 0}}, shortage::ports},
    {{{}, {2}}, shortage::ports}};
  for (const auto& [needs, lacking] : rows) {
    request.needs = needs;
    EXPECT_EQ(place(2), "a");
    EXPECT_EQ(plan.refusals.at(0).reasons,
              shortages{}.set(static_cast<size_t>(lacking)));
  }
}

TEST_F(PlacementPlannerTest, ListsOfAgentsNarrowTheChoice) {
  for (const auto* agent : {"a", "b", "c"})
    add_offer(agent, "cpus:2");
  add_offer("d", "cpus:2").mutable_allocation_info()->set_role("other");
  request.ignored_agents = {"c"};
  request.avoided_agents = {"a"};
  EXPECT_EQ(place(2), "bb");
  EXPECT_EQ(place(9), "aabb");
  request.occupied_agents.emplace().insert("b");
  EXPECT_EQ(place(9), "a");
  request.occupied_agents.reset();
  request.only_agents.emplace().insert("b");
  EXPECT_EQ(place(9), "b");
}

// Marathon's issue 7269.
TEST_F(PlacementPlannerTest, GroupsByHostWithinAZoneOfTheHomeRegion) {
  for (const std::string agent : {"a", "b", "c", "d"}) {
    auto& domain
      = *add_offer(agent, "cpus:2").mutable_domain()->mutable_fault_domain();
    domain.mutable_zone()->set_name(agent == "c" ? "z2" : "z1");
    domain.mutable_region()->set_name(agent == "d" ? "far" : "home");
  }
  request.constraints
    = constraint_matcher{{{"@zone", constraint::kind::is, "z1"},
                          {"hostname", constraint::kind::group_by}},
                         "home"};
  EXPECT_EQ(place(5), "ab");
  now += 250;
  EXPECT_EQ(place(5), "aabb");
  EXPECT_EQ(plan.refusals.at(2).violated, 0);
  EXPECT_EQ(plan.refusals.at(3).violated, 2);
  request.constraints
    = constraint_matcher{{{"@region", constraint::kind::is, "far"}}, "home"};
  EXPECT_EQ(place(1), "d");
}

TEST_F(PlacementPlannerTest, WaitsALimitedTimeForALessCrowdedAgent) {
  request.role = "quota";
  for (const auto* agent : {"a", "b", "b"})
    request.constraints.add_peer({agent});
  add_offer("a", "cpus:1");
  EXPECT_EQ(place(1), "");
  offers.clear();
  add_offer("b", "cpus:1");
  for (const int pause : {250, 999, 1}) {
    EXPECT_EQ(place(1), "");
    EXPECT_TRUE(plan.is_deferred);
    now += pause;
  }
  EXPECT_EQ(place(1), "b");
}

TEST_F(PlacementPlannerTest, TakesAcceptedRolesOnlyAndReservationsFirst) {
  add_offer("a", "cpus:1;cpus(eng):2");
  EXPECT_EQ(place(4), "aaa");
  EXPECT_EQ(to_string(plan.placements.at(0).given.amount), "cpus(eng):1");
  request.needs.accepted_roles = {"*"};
  EXPECT_EQ(place(4), "a");
}

TEST_F(PlacementPlannerTest, AVolumeComesFromOneReservation) {
  add_offer("a", "cpus:2;disk:1;disk(eng):1");
  add_offer("b", "cpus:2;disk:2");
  request.needs.volumes = {{scalar_amount::of_milli(2000)}};
  EXPECT_EQ(place(2), "b");
}

TEST_F(PlacementPlannerTest, OnePortServesTcpAndUdp) {
  add_offer("a", "cpus:2;ports:[53-53]");
  request.needs.ports = {53, 53};
  EXPECT_EQ(place(2), "a");
}

volume_need disk_need(disk_source::kind type, int64_t size) {
  return {scalar_amount::of_milli(size * 1000), type};
}

/// The roots, or else why there are none.
std::string matched_disks(const std::vector<volume_need>& volumes) {
  auto pool = *parse_resources(
    "disk:99;disk[MOUNT:/big]:50;disk[MOUNT:/small]:20;"
    "disk[MOUNT(ssd):/ssd]:10;disk[PATH:/p]:6;disk[PATH:/q]:5");
  auto text = explain_disks(pool, volumes);
  if (auto found = match_disks(pool, volumes))
    for (const auto& tag : *found)
      text += tag.source()->root;
  return text;
}

TEST(DiskMatcherTest, TakesTheSmallestMountDiskThatSuits) {
  auto any = disk_need(disk_source::kind::mount, 5);
  EXPECT_EQ(matched_disks({any}), "/small");
  auto picky = any;
  picky.max_size = scalar_amount::of_milli(20'000);
  EXPECT_EQ(matched_disks({any, picky}), "/big/small");
  EXPECT_THAT(matched_disks({any, any, any}),
              testing::HasSubstr("3 volumes at once"));
  picky.profile = "ssd";
  EXPECT_EQ(matched_disks({picky}), "/ssd");
}

TEST(DiskMatcherTest, PacksPathDisksButNeverSpansThem) {
  auto path = std::bind_front(disk_need, disk_source::kind::path);
  EXPECT_EQ(matched_disks({path(3), path(5), path(3)}), "/p/q/p");
  EXPECT_THAT(matched_disks({path(7)}),
              testing::HasSubstr("7 MiB of a path disk"));
}

TEST(DiskMatcherTest, SandboxesNeedTheRootDisk) {
  const offer_balance left{*parse_resources("disk:1;disk(db)[PATH:/p]:9"), {}};
  EXPECT_TRUE(left.missing({{0, 0, 2000}}).any());
}

} // namespace
} // namespace agora::kit
