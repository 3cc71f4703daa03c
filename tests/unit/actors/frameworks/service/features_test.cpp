// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/frameworks/service/service_fixture.hpp"

namespace agora::service {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;

class AgentFeaturesTest : public ServiceTest {};

// Marathon's issue 3399.
TEST_F(AgentFeaturesTest, AnImageGoesToAgentsThatDoNotReportItsLack) {
  take_away(agents[0], "images");
  take_away(agents[1], "mem");
  put("/web", "'instances':4," + with_image);
  converge();
  EXPECT_EQ(count_by(host_of), (counts{{"b", 2}, {"c", 2}}));
}

// Nomad's issues 6319 and 14022.
TEST_F(AgentFeaturesTest, ABridgedAppWaitsAndSaysWhyUntilAnAgentHasPlugins) {
  for (auto& one : agents)
    take_away(one, "bridge");
  put("/web", "'networks':[{'mode':'container/bridge'}]," + with_image);
  EXPECT_THAT(offer(), IsEmpty());
  EXPECT_THAT(
    to_json(get("/agora/explain/web")["agents"]),
    ::testing::ContainsRegex("lacks bridge: install it.*network: host"));
  agents[1].features.Clear();
  converge();
  EXPECT_EQ(count_by(host_of), (counts{{"b", 1}}));
}

TEST_F(AgentFeaturesTest, APodNeedsWhatEachOfItsContainersNeeds) {
  take_away(agents[0], "images");
  agents[1].features.add_only_user("guest");
  auto made = request(
    "POST", "/v2/pods",
    "{'id':'/pod','scaling':{'kind':'fixed','instances':3},'containers':["
    "{'name':'one','resources':{'cpus':0.1,'mem':32},'user':'www',"
    "'exec':{'command':{'shell':'x'}}},"
    "{'name':'two','resources':{'cpus':0.1,'mem':32},"
    "'image':{'kind':'DOCKER','id':'web'}}]}");
  ASSERT_EQ(made.status, 201) << made.raw.body;
  converge();
  EXPECT_EQ(count_by(host_of), (counts{{"c", 6}}));
}

TEST_F(AgentFeaturesTest, ConstraintsReadArchitectureAndCgroups) {
  agents[0].features.set_architecture("arm64");
  agents[1].features.set_architecture("arm64");
  agents[1].features.set_cgroups("v2");
  agents[2].features.set_cgroups("v2");
  put("/web", "'cmd':'x','instances':3,'constraints':["
              "['@architecture','IS','arm64'],['@cgroups','IS','v2']]");
  converge();
  EXPECT_EQ(count_by(host_of), (counts{{"b", 3}}));
}

TEST_F(AgentFeaturesTest, AWrongArchitectureIsAvoidedAndTriedAgainLater) {
  for (auto& one : agents)
    one.features.set_architecture("arm64");
  put("/web", with_image);
  refuse_image(offer().at(0), "arm64");
  pass(30'000);
  EXPECT_THAT(offer(), IsEmpty());
  EXPECT_THAT(to_json(get("/agora/explain/web")["agents"]),
              HasSubstr("is arm64, and the image is for another"));
  pass(60'000);
  refuse_image(offer().at(0), "arm64");
  pass(30'000);
  agents[2].features.set_architecture("amd64");
  converge();
  EXPECT_EQ(count_by(host_of), (counts{{"c", 1}}));
}

} // namespace
} // namespace agora::service
