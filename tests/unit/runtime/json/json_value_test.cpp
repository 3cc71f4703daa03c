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
