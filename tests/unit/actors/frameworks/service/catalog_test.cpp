// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/balancing/balancer_handler.hpp"
#include "actors/frameworks/service/tenants/discovered_services.hpp"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>

namespace agora::service {
namespace {

template <class Message>
Message message_from(const std::string& text) {
  Message made;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &made));
  return made;
}

TEST(DiscoveredServiceTest, ListsOnlyItsOwnersTasksWithPortsByName) {
  auto first = message_from<v1::DiscoveredTask>(
    "discovery {visibility: EXTERNAL ports {ports {name: 'http' number: 1}}"
    " labels {labels {key: 'HAPROXY_0_VHOST' value: 'a'}}}");
  const std::vector<std::pair<std::string, std::string>> rows{
    {"state: TASK_STAGING", "STARTING"},
    {"state: TASK_RUNNING kill_requested: true", "STOPPING"},
    {"state: TASK_RUNNING healthy: false", "UNHEALTHY"},
    {"state: TASK_UNREACHABLE", "was_ready: true"},
    {"", "ports: 0"},
    {"discovery {visibility: EXTERNAL ports {ports {number: 2} ports {name: "
     "'http' number: 3}}}",
     "ports: 3"}};
  auto foreign = message_from<v1::DiscoveredTask>("framework_id {value: 'b'}");
  for (const auto& [text, expected] : rows) {
    auto task = message_from<v1::DiscoveredTask>(text);
    auto made = task_service({&first, &foreign, &task});
    ASSERT_EQ(made.instances_size(), 2);
    EXPECT_THAT(made.instances(1).DebugString(), testing::HasSubstr(expected));
  }
}

TEST(DiscoveredServiceTest, AnApiWithoutAPortHasThatOfItsScheme) {
  for (const auto& [url, port] : {std::pair{"http://a/b", 80U},
                                  {"https://a?b", 443U},
                                  {"http://[::1]", 80U}}) {
    v1::FrameworkStatus framework;
    framework.set_webui_url(url);
    catalog::Service made;
    add_api(framework, made);
    EXPECT_EQ(made.instances(0).ports(0), port) << url;
  }
}

TEST(BalancerHandlerTest, WaitsOnlyForWorkingOutputsOfConnectedBalancers) {
  service_context context{1};
  balancer_handler balancers{context};
  balancers.resume();
  ASSERT_FALSE(balancers.take_report(
    "a", message_from<catalog::Report>(
           "findings {} outputs {epoch: 'e' sequence: 7} outputs {epoch: 'e' "
           "sequence: 2 error: 'broken'}")));
  EXPECT_EQ(balancers.applied_sequence("e"), 7U);
  EXPECT_EQ(balancers.applied_sequence("next"), 0U);
  context.now = balancers.next_deadline().value_or(0);
  EXPECT_EQ(balancers.applied_sequence("e"), UINT64_MAX);
  balancers.expire();
  EXPECT_TRUE(context.table.balancers.empty());
}

} // namespace
} // namespace agora::service
