// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/job/model/job_codec.hpp"
#include "runtime/yaml/yaml_reader.hpp"

#include <gmock/gmock.h>

namespace agora::jobs {

/// One line for each error: "PATH: TEXT".
inline std::string error_lines(const findings& found) {
  std::string lines;
  for (const auto& error : found.errors)
    lines += error.path + ": " + error.text + "\n";
  return lines;
}

/// @param keys In YAML's flow style. They override `id: /etl/a, cmd: run`.
inline json_value job_keys(const std::string& keys) {
  auto json = parse_yaml("{id: /etl/a, cmd: run, " + keys + "}");
  EXPECT_TRUE(json) << keys;
  return json ? *json : json_value{};
}

inline Job valid_job(const json_value& json) {
  findings found;
  auto job = read_job(json, "", found);
  EXPECT_EQ(error_lines(found), "") << to_json(json);
  EXPECT_THAT(found.warnings, ::testing::IsEmpty()) << to_json(json);
  return job;
}

} // namespace agora::jobs
