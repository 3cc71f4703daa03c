// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/resources/attributes.hpp"
#include "runtime/resources/resources_text.hpp"
#include "tests/unit/actors/allocator/planning_fixture.hpp"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>

#include <set>

namespace agora::test {

namespace {

using testing::HasSubstr;

class AllocatorSharingTest : public planning {
protected:
  void attach_text(const std::string& agent, const std::string& total) {
    attach(agent, *parse_resources(total));
  }

  /// "framework agent amount" of each offer.
  strings amounts() {
    strings texts;
    last = plan();
    for (const auto& offer : last)
      texts.push_back(offer.framework.text() + " " + offer.agent.text() + " "
                      + to_string(offer.amount));
    return texts;
  }

  /// Subscribes in "*", with FrameworkInfo and constraints in Protobuf's text.
  status subscribe_with(const std::string& name, const std::string& info_text,
                        const std::string& groups = {}) {
    v1::FrameworkInfo info;
    v1::scheduler::OfferConstraints constraints;
    EXPECT_TRUE(
      google::protobuf::TextFormat::ParseFromString(info_text, &info));
    if (!groups.empty()) {
      EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(
        groups, &(*constraints.mutable_role_constraints())["*"]));
    }
    auto read = read_offer_preferences(info, constraints, true);
    if (!read)
      return read.error();
    tell(framework_active{framework_id{name}, {"*"}, {}, false, *read});
    return {};
  }

  void attach_with(const std::string& agent, const std::string& attributes,
                   const std::string& domain) {
    v1::AgentInfo info;
    *info.mutable_attributes() = *parse_attributes(attributes);
    *info.mutable_domain() = *parse_domain(domain);
    tell(agent_offerable{agent_id{agent},
                         agent,
                         bundle(1),
                         {},
                         0,
                         traits_of(info, *parse_domain("home/a"))});
  }

  std::vector<planned_offer> last;
};

TEST_F(AllocatorSharingTest, ALimitOfAParentHoldsForItsChildrenTogether) {
  tell(roles_configured{{{"eng", {1000, {}, {{"cpus", 5000}}}}}});
  subscribe("f1", {"eng/a"});
  subscribe("f2", {"eng/b"});
  for (const auto* agent : {"a1", "a2", "a3"})
    attach_text(agent, "cpus:4");
  EXPECT_EQ(amounts(), (strings{"f1 a1 cpus:4", "f2 a2 cpus:1"}));
  EXPECT_EQ(explain("f2").agents(2).verdict(), "quota_limit");
  EXPECT_THAT(
    explain("f2").agents(2).detail(),
    HasSubstr(
      "role eng has a limit, and uses, reserves or is offered 5 of 5 cpus"));
  decline(last[1]);
  EXPECT_EQ(amounts(), strings{"f2 a3 cpus:1"});
}

TEST_F(AllocatorSharingTest, HeadroomIsKeptForAGuaranteeThatNobodyUses) {
  tell(roles_configured{{{"db", {1000, quantities{bundle(3)}}}}});
  subscribe("f1", {"web"});
  attach_text("a1", "cpus:2");
  attach_text("a2", "cpus:2");
  EXPECT_EQ(amounts(), strings{"f1 a1 cpus:1"});
  EXPECT_EQ(explain("f1").agents(1).verdict(), "quota_headroom");
  EXPECT_THAT(explain("f1").agents(1).detail(),
              HasSubstr("cpus:3 is kept free for the guarantees of db"));
  subscribe("f2", {"db"});
  EXPECT_EQ(amounts(), (strings{"f2 a2 cpus:2", "f2 a1 cpus:1"}));
}

TEST_F(AllocatorSharingTest, AReservationGoesToItsRoleAndThoseBelow) {
  subscribe("f1", {"ops"});
  attach_text("a1", "cpus(eng):2");
  EXPECT_EQ(amounts(), strings{});
  EXPECT_EQ(explain("f1").agents(0).verdict(), "reserved");
  subscribe("f2", {"eng/db"});
  EXPECT_EQ(amounts(), strings{"f2 a1 cpus(eng):2"});
}

TEST_F(AllocatorSharingTest, AFilteredAgentNamesWhatIsReservedForOthers) {
  subscribe("f1", {"ops"});
  attach_text("a1", "cpus:1;cpus(eng):2");
  ASSERT_EQ(amounts(), strings{"f1 a1 cpus:1"});
  decline(last[0], std::chrono::seconds{60});
  auto agent = explain("f1").agents(0);
  EXPECT_EQ(agent.verdict(), "filtered");
  EXPECT_THAT(agent.withheld(), HasSubstr("eng"));
  EXPECT_THAT(agent.detail(), testing::EndsWith("; " + agent.withheld()));
}

TEST_F(AllocatorSharingTest, ConstraintsAndRegionsSelectAgents) {
  attach_with("text", "rack:r1", "home/a");
  attach_with("other", "rack:x1", "home/b");
  attach_with("number", "rack:7", "home/a");
  attach_with("none", "", "home/a");
  attach_with("far", "rack:r2", "away/a");
  const std::string rack = "groups { attribute_constraints { selector { "
                           "attribute_name: 'rack' } predicate { ";
  auto offered = [&](const std::string& info, const std::string& groups) {
    EXPECT_FALSE(subscribe_with("f", info, groups));
    std::string agents;
    for (const auto& offer : plan()) {
      agents += offer.agent.text() + " ";
      decline(offer);
    }
    return agents;
  };
  EXPECT_EQ(offered("", rack + "text_matches { regex: 'r.' }}}}"),
            "text number ");
  EXPECT_EQ(offered("capabilities { type: REGION_AWARE }",
                    rack + "text_matches { regex: 'r.' }}}}"),
            "text number far ");
  EXPECT_EQ(offered("", rack + "text_not_equals { value: 'r1' }}}}"),
            "other number none ");
  EXPECT_EQ(offered("", rack
                          + "not_exists {}}}} groups { attribute_constraints { "
                            "selector { pseudoattribute_type: ZONE }"
                            " predicate { text_equals { value: 'b' }}}}"),
            "other none ");
  EXPECT_EQ(explain("f").agents(0).verdict(), "constrained");
  EXPECT_THAT(agora::text_of(subscribe_with(
                "f", "", rack + "text_matches { regex: '(' }}}}")),
              HasSubstr("offer_constraints of role *"));
}

TEST_F(AllocatorSharingTest, AgentsWithGpusNeedTheCapability) {
  attach_text("a1", "cpus:1;gpus:1");
  EXPECT_FALSE(subscribe_with("f1", ""));
  EXPECT_EQ(amounts(), strings{});
  EXPECT_FALSE(subscribe_with("f2", "capabilities { type: GPU_RESOURCES }"));
  EXPECT_EQ(amounts(), strings{"f2 a1 cpus:1;gpus:1"});
}

TEST_F(AllocatorSharingTest, OfferFiltersReplaceTheDefaultMinimum) {
  attach_text("a1", "cpus:4;disk:5");
  attach_text("a2", "disk:10");
  EXPECT_FALSE(subscribe_with(
    "f1",
    "offer_filters { key: '*' value { min_allocatable_resources { quantities {"
    " quantities { key: 'disk' value { value: 10 }}}}}}"));
  EXPECT_EQ(amounts(), strings{"f1 a2 disk:10"});
}

TEST_F(AllocatorSharingTest, ALoopOfDeclineAndReviveIsPaced) {
  subscribe("f1");
  attach("a1", bundle(4));
  size_t offers = 0;
  for (auto end = now_ + 10s; now_ < end;) {
    auto planned_now = plan();
    if (planned_now.empty())
      now_ = planner_.next_deadline().value_or(end);
    for (const auto& offer : planned_now) {
      ASSERT_LT(++offers, 600U);
      decline(offer, 1h);
      tell(roles_revived{offer.framework, {}});
    }
  }
  EXPECT_GT(offers, 400U) << "a paced REVIVE is put off, not dropped";
}

class AllocatorDiskTest : public AllocatorSharingTest {
protected:
  AllocatorDiskTest() {
    attach_text("a1", "cpus:1;disk:1000;disk[MOUNT:/a]:400;disk[MOUNT:/"
                      "b]:400;disk[PATH:/p]:900");
  }

  void subscribe_for_disks() {
    auto wants = std::make_shared<offer_preferences>();
    wants->common.takes_disk_sources = true;
    tell(framework_active{framework_id{"f"}, {"db"}, {}, false, wants});
  }

  void expect_all_disks_in_turn_within_480() {
    subscribe_for_disks();
    std::set<std::string> seen;
    for (int round = 0; round < 40; ++round, now_ += 5s) {
      auto offer = plan().at(0);
      EXPECT_LE(offer.amount.disk().milli(), 480'000);
      seen.insert(to_string(offer.amount));
      decline(offer);
      EXPECT_EQ(planned(), strings{});
    }
    for (const auto* wanted :
         {"disk:480$", "disk:.*/a.:400", "disk:.*/b.:400", "disk:30;.*/p.:450"})
      EXPECT_THAT(seen, testing::Contains(testing::ContainsRegex(wanted)));
  }
};

TEST_F(AllocatorDiskTest, OffersNoDiskSourceWithoutTheCapability) {
  subscribe("f");
  EXPECT_EQ(amounts(), strings{"f a1 cpus:1;disk:1000"});
  decline(last.at(0));
  EXPECT_EQ(amounts(), strings{});
  EXPECT_THAT(explain("f").agents(0).detail(),
              testing::HasSubstr("DISK_SOURCES"));
}

TEST_F(AllocatorDiskTest, DisksTakeTurnsBelowALimit) {
  tell(roles_configured{{{"db", {1000, {}, {{"disk", 480'000}}}}}});
  expect_all_disks_in_turn_within_480();
}

TEST_F(AllocatorDiskTest, DisksShareWhatAGuaranteeLeaves) {
  tell(roles_configured{
    {{"other", {1000, quantities{*parse_resources("disk:2220")}, {}}}}});
  expect_all_disks_in_turn_within_480();
}

} // namespace

} // namespace agora::test
