// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/json/json_value.hpp"
#include "runtime/yaml/yaml_reader.hpp"

#include <gmock/gmock.h>

namespace agora {
namespace {

using testing::HasSubstr;

std::string shown(const result<json_value>& parsed) {
  return parsed ? to_json(*parsed) : text_of(parsed.error());
}

TEST(JsonValue, KeepsOrderAndWritesWholeNumbersPlainly) {
  EXPECT_EQ(shown(parse_json(R"({"b":[1.0,0.1,null],"a":{"c":"\u00e4\n"}})")),
            R"({"b":[1,0.1,null],"a":{"c":"ä\n"}})");
  EXPECT_EQ(to_json("\xff"), "\"\xef\xbf\xbd\"");
}

// A pointer would become `true`.
static_assert(!std::is_constructible_v<json_value, std::string*>);
static_assert(!std::is_constructible_v<json_value, const json_value*>);
static_assert(!std::is_constructible_v<json_value, void*>);
static_assert(std::is_convertible_v<char*, json_value>);

TEST(JsonValue, ANullPointerIsNull) {
  EXPECT_EQ(to_json(json_object{{"a", nullptr}}), R"({"a":null})");
}

TEST(JsonValue, SetMakesAnObjectOfNullAndLeavesOtherTypes) {
  EXPECT_EQ(to_json(json_value{}.set("state", "waiting")),
            R"({"state":"waiting"})");
  EXPECT_EQ(to_json(json_value{7}.set("state", "waiting")), "7");
}

TEST(JsonValue, IntegersKeepEveryDigit) {
  for (auto value : std::initializer_list<int64_t>{
         0, -1, 999'999'999'999'999, 1'000'000'000'000'000,
         9'007'199'254'740'993, -9'007'199'254'740'993, INT64_MAX, INT64_MIN}) {
    auto digits = std::to_string(value);
    for (const auto& json : {json_value{value}, *parse_json(digits)}) {
      EXPECT_EQ(to_json(json), digits);
      EXPECT_EQ(json.integer(), value);
      EXPECT_TRUE(json.is<double>());
      EXPECT_EQ(json.number(), static_cast<double>(value));
    }
  }
  EXPECT_EQ(to_json(UINT64_MAX), "18446744073709551615");
  EXPECT_EQ(shown(parse_json("18446744073709551617")), "18446744073709551617");
}

TEST(JsonValue, IntegerReadsAnySpellingOfAWholeNumberThatFits) {
  for (auto [text, value] :
       std::initializer_list<std::pair<const char*, int64_t>>{
         {"2.0", 2},
         {"1e15", 1'000'000'000'000'000},
         {"9007199254740992.0", 9'007'199'254'740'992},
         {"2.5", 0},
         {"1e19", 0},
         {"9223372036854775808", 0},
         {R"("7")", 0},
         {"true", 0}}) {
    EXPECT_EQ(parse_json(text)->integer(), value) << text;
    EXPECT_EQ(parse_authored_json(text)->integer(), value) << text;
  }
}

TEST(JsonValue, RefusesBadTextWithItsPosition) {
  EXPECT_THAT(shown(parse_json("[1,\n 2,]")), HasSubstr("line 2, column 4"));
  EXPECT_FALSE(parse_json(std::string_view{"1\0x", 3}));
  EXPECT_FALSE(parse_json("\"\xff\""));
  EXPECT_THAT(shown(parse_json("[[[1]]]", {.depth = 2})), HasSubstr("deeply"));
  EXPECT_THAT(shown(parse_json("[1,2,3]", {.values = 2})), HasSubstr("many"));
}

TEST(YamlReader, KeepsScalarsAsWrittenAndMergesAnchors) {
  EXPECT_EQ(
    shown(parse_yaml(
      "---\na: &x {v: 1.10, w: no}\nb: {<<: *x, w: yes}\nc: ~\n...\n")),
    R"({"a":{"v":"1.10","w":"no"},"b":{"w":"yes","v":"1.10"},"c":null})");
}

TEST(YamlReader, RefusesStrayTextAndRunawayAliases) {
  EXPECT_THAT(shown(parse_yaml("{a: 1}\nb: 2")), HasSubstr("line 2"));
  EXPECT_THAT(shown(parse_yaml("a: [1\nb")), HasSubstr("line"));
  EXPECT_THAT(shown(parse_yaml("&a [*a]")), HasSubstr("too deeply"));
  EXPECT_FALSE(parse_yaml(","));
}

} // namespace
} // namespace agora
