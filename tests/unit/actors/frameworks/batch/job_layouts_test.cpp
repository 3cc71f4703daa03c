// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/batch/job.hpp"

#include <gmock/gmock.h>

namespace agora {
namespace {

std::string listing_of(std::string_view list) {
  auto jobs = parse_jobs(list, {});
  if (!jobs)
    return text_of(jobs.error());
  std::string listing;
  for (const auto& one : *jobs)
    listing += one.name + "=" + one.command + ";";
  return listing;
}

TEST(JobLayouts, AllGiveTheSameJobs) {
  for (const auto* list : {
         "echo ]\necho b",
         R"(["echo ]", "echo b"])",
         "[ 'echo ]', 'echo b' ]",
         R"([ "echo ]", {"command": "echo b"} ])",
         "[\n  {\n    \"command\": \"echo ]\"\n  },\n  \"echo b\",\n]\n",
         "{\n  \"command\": \"echo ]\"\n}\n{ \"COMMAND\":\n\"echo b\" }",
         "{'command': 'echo ]'},\n{'command': 'echo b', 'mem': null} # c",
       })
    EXPECT_EQ(listing_of(list), "job-1=echo ];job-2=echo b;") << list;
}

TEST(JobLayouts, ShellTestsAndGroupsStayCommands) {
  for (const std::string command :
       {"[ -f x ] && y", R"([ "$A" = b ])", R"sh([ "$(echo ",")" = , ] && y)sh",
        "[[ -f x ]]", R"([ "a" ] && b)", "{ a; b; } > c", R"(a # C: \)"})
    EXPECT_EQ(listing_of(command + "\n"), "job-1=" + command + ";");
}

TEST(JobLayouts, NumbersMayStandInQuotes) {
  auto jobs = parse_jobs(
    R"({"command": "a", "cpus": "0.5", "mem": "64", "retries": "3"}
       {"command": "b", "mem": "1.5GiB"})",
    {});
  ASSERT_TRUE(jobs) << describe(jobs.error());
  EXPECT_EQ(jobs->at(0).size, (job_size{500, 64'000}));
  EXPECT_EQ(jobs->at(0).retries, 3U);
  EXPECT_EQ(jobs->at(1).size.mem_mib_milli, 1'536'000);
}

TEST(JobLayouts, BrokenJsonIsNeverRunAsShell) {
  const std::pair<const char*, const char*> cases[] = {
    {"[\n\"a\"\n\"b\"]", "line 3: a comma is missing"},
    {"[\n\"a\",\n", "line 3: the JSON array is not closed"},
    {"[\n{\"command\": \"a\"},\n{\"cpus\": 1}]", "line 3: there is no command"},
    {"[1]", "line 1: an element of a JSON array"},
    {"[]", "there are no jobs"},
    {R"({"jobs": ["a"]})", "\"jobs\" is unknown"},
    {R"({"command": "a"} b)", "more text after the JSON"},
    {R"({"command": "a", "Command": "b"})", "given once only"},
    {R"({"command": "a", "cpus": "0,5"})", "a number such as 0.5"},
    {"a/\\\nb", "does not continue a line"},
    {"```json\n[]", "Markdown fence"},
    {R"([ "$A/run" ])", "both a shell test and a JSON array"},
    {"- command: a", "looks like YAML"},
  };
  for (const auto& [list, error] : cases)
    EXPECT_THAT(listing_of(list), testing::HasSubstr(error)) << list;
}

} // namespace
} // namespace agora
