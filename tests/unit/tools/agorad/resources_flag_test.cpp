// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tests/support/scratch_directory.hpp"
#include "tools/agorad/agent/resources_flag.hpp"

#include <gmock/gmock.h>

#include <fstream>

namespace agora {
namespace {

std::string expanded(const std::string& value) {
  auto text = expand_resources_flag(value);
  return text ? *text : text_of(text.error());
}

TEST(ResourcesFlag, JsonAndFilesGiveThePlainForm) {
  const std::string json = R"([
    {"name": "cpus", "type": "SCALAR", "scalar": {"value": 2}, "role": "*"},
    {"name": "mem", "type": "SCALAR", "scalar": {"value": 0}}])";
  const scratch_directory scratch;
  std::ofstream{scratch.file("json")} << json;
  std::ofstream{scratch.file("lines")}
    << "# small\r\nCPUS:2 # two\r\nMem:0\r\n";
  for (const auto& value : {json, "file://" + scratch.file("json"),
                            "file://" + scratch.file("lines")})
    EXPECT_EQ(expanded(value), "cpus:2;mem:0") << value;
}

TEST(ResourcesFlag, NoFieldIsIgnored) {
  EXPECT_THAT(expanded(R"([{"name": "cpus", "rol": "a"}])"),
              testing::HasSubstr("rol: no such field"));
  EXPECT_THAT(expanded(R"([{"name": "cpus", "type": "SCALAR", "role": "a",
                            "scalar": {"value": 2}}])"),
              testing::Eq("cpus(a):2"));
  EXPECT_THAT(expanded(R"({"cpus": 2})"), testing::HasSubstr("an array"));
  EXPECT_THAT(expanded("file:///nonexistent"),
              testing::HasSubstr("cannot read"));
}

} // namespace
} // namespace agora
