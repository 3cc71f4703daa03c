// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/text_file.hpp"
#include "tools/agorad/setup/address_change.hpp"

#include <gmock/gmock.h>

namespace agora::setup {
namespace {

machine_record record_at_first_address(bool is_server) {
  return {is_server, setup_stage::ready, "10.0.0.1", {{"10.0.0.1", 7050}}, ""};
}

TEST(AddressChange, ReadsTheRecordOfAnInterruptedAdoption) {
  auto text = read_text_file(
    std::filesystem::path{AGORA_MACHINE_RECORD}.replace_filename(
      "record-3.txt"),
    1000);
  ASSERT_TRUE(text);
  auto record = parse_record(*text, "");
  ASSERT_TRUE(record);
  EXPECT_EQ(render_record(*record), *text);
  auto once = with_address(record_at_first_address(true), "10.0.0.21");
  EXPECT_EQ(render_record(with_address(once, "10.0.0.41")), *text);
}

TEST(AddressChange, AnAddressThatReturnsIsNoFormerOne) {
  auto away = with_address(record_at_first_address(true), "10.0.0.21");
  auto back = with_address(away, "10.0.0.1");
  EXPECT_THAT(back.former_addresses, ::testing::ElementsAre("10.0.0.21"));
  EXPECT_EQ(address_list(back.masters), "10.0.0.1:7050");
}

TEST(AddressChange, GivesEachNodeTheSettingsOfANewMachine) {
  auto before = record_at_first_address(true);
  auto after = with_address(before, "10.0.0.21");
  for (const auto& kind : node_kinds(true)) {
    auto old = plan_node(before, {}, kind, "", {});
    auto moved = plan_node(after, {}, kind, old->text, {});
    EXPECT_EQ(moved->values, plan_node(after, {}, kind, "", {})->values);
    EXPECT_TRUE(plan_node(after, {}, kind, moved->text, {})->changes.empty());
  }
}

TEST(AddressChange, KeepsPortsAndOtherHostsAndOtherSettings) {
  const setting_map kept{{"http-listen", "10.0.0.11:80"},
                         {"https-listen", "0.0.0.0:443"},
                         {"otlp-logs", "http://10.0.0.1:4318"},
                         {"attributes", "ip:10.0.0.1"}};
  auto values = kept;
  values.insert(
    {{"listen", "10.0.0.1:7777"}, {"master", "m.example:7050,10.0.0.1:7050"}});
  move_settings(values, with_address(record_at_first_address(true), "fd00::1"));
  auto expected = kept;
  expected.insert({{"listen", "[fd00::1]:7777"},
                   {"master", "m.example:7050,[fd00::1]:7050"}});
  EXPECT_EQ(values, expected);
}

TEST(AddressChange, AWorkerKeepsAMasterAtItsFormerAddress) {
  auto record = with_address(record_at_first_address(false), "10.0.0.21");
  setting_map values{{"master", "10.0.0.1:7050"}};
  move_settings(values, record);
  EXPECT_EQ(values.at("master"), "10.0.0.1:7050");
  EXPECT_EQ(address_list(record.masters), "10.0.0.1:7050");
}

TEST(AddressChange, OnlyTheOperatorMovesBetweenPrivateAndPublic) {
  EXPECT_FALSE(check_address_change("10.0.0.1", "172.31.0.1", false));
  EXPECT_FALSE(check_address_change("203.0.113.1", "198.51.100.1", false));
  EXPECT_TRUE(check_address_change("10.0.0.1", "172.32.0.1", false));
  EXPECT_TRUE(check_address_change("203.0.113.1", "192.168.0.1", false));
  EXPECT_TRUE(check_address_change("fd00::1", "2001:db8::1", false));
  EXPECT_FALSE(check_address_change("10.0.0.1", "203.0.113.1", true));
}

TEST(AddressChange, AMachineLeavesLoopbackButNeverEntersIt) {
  EXPECT_FALSE(check_address_change("127.0.0.1", "10.0.0.1", true));
  EXPECT_TRUE(check_address_change("10.0.0.1", "127.0.0.1", true));
}

} // namespace
} // namespace agora::setup
