// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/actors/master/master_fixture.hpp"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>

namespace agora::test {

namespace {

class PullRelayTest : public master_test {
protected:
  PullRelayTest() {
    launch(owner, "t");
    orders(agent);
  }

  void ask_to_pull(const peer& from, const std::string& container) {
    call made;
    ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(
      "type: PULL_IMAGE pull_image {request: 7 task_id {value: 't'} "
      "container {type: DOCKER "
        + container + "}}",
      &made));
    bench.call(from.session, made);
  }

  std::vector<v1::ImagePull> results_of(const peer& framework) {
    std::vector<v1::ImagePull> all;
    for (const auto& got : bench.take_events(framework.session))
      if (got.type() == event::IMAGE_PULL)
        all.push_back(got.image_pull());
    return all;
  }

  peer agent = attach();
  peer owner = subscribe();
};

TEST_F(PullRelayTest, OnlyTheOwnerAsksAndOnlyTheTasksAgentAnswers) {
  auto other = subscribe();
  ask_to_pull(other, "docker {image: 'db'}");
  EXPECT_TRUE(bench.take_agent(agent.session).empty());
  EXPECT_EQ(results_of(other).at(0).state(), v1::ImagePull::SKIPPED);
  session::AgentMessage answer;
  auto& report = *answer.mutable_image_pull();
  report.mutable_framework_id()->set_value(owner.id);
  report.mutable_result()->mutable_task_id()->set_value("t");
  bench.from_agent(attach("a2").session, answer);
  EXPECT_TRUE(results_of(owner).empty());
  bench.from_agent(agent.session, answer);
  EXPECT_EQ(results_of(owner).size(), 1U);
}

TEST_F(PullRelayTest, TheAgentGetsNothingButTheImage) {
  ask_to_pull(owner, "docker {image: 'db' privileged: true} volumes "
                     "{container_path: '/a' host_path: '/' mode: RW}");
  auto order = bench.take_agent(agent.session).at(0).pull_image();
  EXPECT_EQ(order.request(), 7U);
  EXPECT_EQ(order.task().container().docker().image(), "db");
  EXPECT_FALSE(order.task().container().docker().privileged());
  EXPECT_TRUE(order.task().container().volumes().empty());
}

TEST_F(PullRelayTest, TheMasterAnswersForAnAgentThatIsAway) {
  bench.lose(agent.session);
  ask_to_pull(owner, "docker {image: 'db'}");
  EXPECT_EQ(results_of(owner).at(0).state(), v1::ImagePull::PULLING);
}

TEST_F(PullRelayTest, WhatALaunchWouldRefuseFails) {
  for (const auto& [container, why] : std::map<std::string, std::string>{
         {"docker {image: 'db' config {type: REFERENCE reference {name: 'n'}}}",
          "secret"},
         {"docker {image: ''}", "image"}}) {
    ask_to_pull(owner, container);
    auto result = results_of(owner).at(0);
    EXPECT_EQ(result.state(), v1::ImagePull::FAILED);
    EXPECT_THAT(result.message(), testing::HasSubstr(why));
    EXPECT_TRUE(bench.take_agent(agent.session).empty());
  }
}

} // namespace

} // namespace agora::test
