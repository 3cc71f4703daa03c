// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/text_file.hpp"
#include "tools/agorad/setup/machine_plan.hpp"

#include <gmock/gmock.h>

#include <random>

namespace agora::setup {
namespace {

TEST(MachinePlan, ReadsTheRecordOfARestoredServer) {
  auto text = read_text_file(
    std::filesystem::path{AGORA_MACHINE_RECORD}.replace_filename(
      "record-2.txt"),
    1000);
  ASSERT_TRUE(text);
  auto record = parse_record(*text, "");
  ASSERT_TRUE(record);
  EXPECT_TRUE(record->is_restored());
  EXPECT_EQ(render_record(*record), *text);
}

TEST(MachinePlan, ReadsTheRecordOfTheFirstRelease) {
  auto text = read_text_file(AGORA_MACHINE_RECORD, 1000);
  ASSERT_TRUE(text);
  auto record = parse_record(*text, "");
  ASSERT_TRUE(record);
  EXPECT_TRUE(record->is_server);
  EXPECT_EQ(record->stage, setup_stage::ready);
  EXPECT_EQ(render_record(*record), *text);
  EXPECT_FALSE(parse_record(text->substr(0, text->size() - 3), ""));
}

TEST(MachinePlan, FlagsOutrankTheFileAndTheFileOutranksTheDefaults) {
  const machine_record record{true, {}, "fd00::1", {{"fd00::2", 7050}}, ""};
  auto plan = plan_node(record, {}, "agent",
                        "#listen = x\nWork_Dir = /data\nLOG_LEVEL = warn",
                        {{"log-level", "debug"}});
  ASSERT_TRUE(plan);
  EXPECT_EQ(plan->work_dir(), "/data");
  EXPECT_EQ(plan->values.at("log-level"), "debug");
  EXPECT_EQ(plan->values.at("listen"), "[fd00::1]:7051");
  EXPECT_TRUE(plan->text.starts_with("#listen = x\nWork_Dir = /data\nhttp-"));
  auto again = plan_node(record, {}, "agent", plan->text, {});
  EXPECT_EQ(again->text, plan->text);
  EXPECT_EQ(again->values, plan->values);
  EXPECT_TRUE(again->changes.empty());
}

TEST(MachinePlan, NginxGetsNoSettingsOfHaproxy) {
  auto plan = plan_node({true, {}, "10.0.0.1", {}, ""}, {}, "discovery",
                        "nginx = true", {{"haproxy", "false"}});
  EXPECT_EQ(plan->values.at("http-listen"), "0.0.0.0:80");
  EXPECT_FALSE(plan->values.contains("https-listen"));
}

TEST(MachinePlan, OnlyANewBalancerGetsIpv6AndLoopbackPorts) {
  const machine_record record{true, {}, "10.0.0.1", {}, ""};
  auto fresh = plan_node(record, {}, "discovery", "", {});
  auto older = plan_node(record, {}, "discovery", "listen = 10.0.0.1:8090", {});
  for (const auto* name : {"ipv6", "loopback-ports"}) {
    EXPECT_EQ(fresh->values.at(name), "true");
    EXPECT_FALSE(older->values.contains(name));
  }
}

TEST(MachinePlan, AValueReadsBackOrIsRefused) {
  constexpr std::string_view alphabet = "ab #;:='\"\n";
  std::mt19937 random{1};
  int written = 0;
  for (int i = 0; i < 2000; ++i) {
    std::string value(random() % 7, ' ');
    for (auto& letter : value)
      letter = alphabet[random() % alphabet.size()];
    if (auto text = with_settings("a = 1\nb = 2", {{"a", value}})) {
      ++written;
      EXPECT_EQ(*settings_in(*text, ""),
                (setting_map{{"a", value}, {"b", "2"}}));
    }
  }
  EXPECT_GT(written, 1000);
}

TEST(MachinePlan, BridgesAndLinkLocalAddressesAreNoCandidates) {
  EXPECT_THAT(candidate_addresses({{"lo", "127.0.0.1"},
                                   {"docker0", "172.17.0.1"},
                                   {"agora0", "172.27.0.1"},
                                   {"eth0", "fd00::1"},
                                   {"br0", "10.0.0.1"}}),
              ::testing::ElementsAre("10.0.0.1"));
  EXPECT_THAT(
    candidate_addresses({{"eth0", "fe80::1%eth0"}, {"eth0", "fd00::1"}}),
    ::testing::ElementsAre("fd00::1"));
}

} // namespace
} // namespace agora::setup
