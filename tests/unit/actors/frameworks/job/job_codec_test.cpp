// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/job/model/job_validator.hpp"
#include "tests/support/job_definitions.hpp"

namespace agora::jobs {
namespace {

using ::testing::StartsWith;

TEST(JobCodecTest, ReadsUnitsAndShorthands) {
  EXPECT_EQ(
    to_json(short_form(valid_job(job_keys(
      "kind: job, mem: 1G, cpus: 1, timeout: 1h, schedule: '@daily', array: 3, "
      "retries: Unlimited, overlap: Replace, atMostOnce: yes")))),
    R"({"id":"/etl/a","cmd":"run","mem":1024,"schedule":{"cron":"@daily"},)"
    R"("array":{"count":3},"retries":"unlimited","timeout":3600,)"
    R"("overlap":"replace","atMostOnce":true})");
  EXPECT_EQ(valid_job(job_keys("schedule: R//PT1H")).schedule().repeat(),
            "R//PT1H");
}

TEST(JobCodecTest, ResolvesParentsFromTheFolderOfTheJob) {
  EXPECT_THAT(valid_job(job_keys("after: [b, ../My_job.1, /etl/b]")).after(),
              ::testing::ElementsAre("/etl/b", "/My_job.1"));
  EXPECT_EQ(valid_job(job_keys("after: b")).after(0), "/etl/b");
}

TEST(JobCodecTest, ReportsEachMistakeOnceWithItsPlace) {
  const std::map<std::string, std::string> mistakes{
    {"id: ''", "/id: is required"},
    {"id: 'a b'", "/id: must be a path"},
    {"id: " + std::string(160, 'a'), "/id: must be a path"},
    {"kind: app", "/kind: must be job"},
    {"cmd: ' '", ": must have either cmd or args"},
    {"cpus: null", "/cpus: has no value"},
    {"cpus: 0", "/cpus: must be at least"},
    {"env: {A: null}", "/env/A: has no value"},
    {"env: {AGORA_JOB_INDEX: 1}", "/env/AGORA_JOB_INDEX: is set by"},
    {"env: {A: {secret: s}}, secrets: {s: {}}", "/env/A: needs an entry"},
    {"image: [a]", "/image: must be a reference"},
    {"image: a, container: {docker: {image: b}}", "/image: contradicts"},
    {"instances: 2", "/instances: unknown key"},
    {"task: {cpus: 2}", "/task: unknown key"},
    {"schedul: x", "/schedul: unknown key; did you mean schedule?"},
    {"timout: 1", "/timout: unknown key; did you mean timeout?"},
    {"cron: x", "/cron: unknown key; did you mean schedule.cron?"},
    {"dependsOn: [b]", "/dependsOn: unknown key; did you mean after?"},
    {"timeoutSeconds: 1",
     "/timeoutSeconds: unknown key; did you mean timeout?"},
    {"container: {dokcer: {}}", "/container/dokcer: unknown key"},
    {"container: {volumes: [{containerPath: d, persistent: {size: 1}}]}",
     "/container/volumes: a job has no persistent"},
    {"constraints: [[rack, LIKE, '(']]", "/constraints(0): invalid regular"},
    {"executorResources: {cpus: 1}", "/executorResources: needs an executor"},
    {"schedule: {}", "/schedule: must have either"},
    {"schedule: '0 0 30 2 *'", "/schedule/cron: "},
    {"schedule: R//PT0S", "/schedule/repeat: "},
    {"schedule: {cron: '@daily', timezone: Mars/Base}", "/schedule/timezone: "},
    {"schedule: '@daily', after: b", "/after: cannot be combined"},
    {"after: [b, ../../c]", "/after(1): must be a path"},
    {"gang: 0", "/gang: must be from 1"},
    {"gang: 257", "/gang: must be from 1"},
    {"gang: 2, array: 2", "/gang: cannot be combined"},
    {"gang: 2, constraints: [[rack, CLUSTER]]", "/gang: takes CLUSTER only"},
    {"priority: 1", "/priority: needs preemptible"},
    {"array: 0", "/array/count: must be from 1"},
    {"array: 10000001", "/array/count: must be from 1"},
    {"array: many", "/array/count: must be a number"},
    {"timeout: 1us", "/timeout: must be at least 1ms"},
    {"retries: -1", "/retries: must be a number"},
    {"history: 0", "/history: must be from 1"},
    {"overlap: queue", "/overlap: must be one of"},
    {"parameters: {a-b: x}", "/parameters/a-b: must be a variable's name"},
    {"parameters: {A: x}, env: {A: y}", "/parameters/A: is in env too"},
    {"description: " + std::string(job_bytes_limit, 'x'), ": is larger"}};
  for (const auto& [keys, error] : mistakes) {
    findings found;
    read_job(job_keys(keys), "/(2)", found);
    EXPECT_THAT(error_lines(found), StartsWith("/(2)" + error));
    EXPECT_EQ(found.errors.size(), 1U) << error_lines(found);
    EXPECT_FALSE(found.refuses_unknown_keys);
  }
}

TEST(JobCodecTest, ComparesMeaning) {
  auto plain = valid_job(job_keys(""));
  EXPECT_TRUE(is_same_job(plain, valid_job(job_keys("tty: false"))));
  EXPECT_FALSE(
    is_same_job(plain, valid_job(job_keys("taskKillGracePeriodSeconds: 0"))));
}

TEST(JobValidatorTest, KeepsAJobWithinItsTenant) {
  service::task_scope scope{"shop", "shop", "inner", {{"shop", {"inner"}}}};
  auto errors_of = [&](Job& job, const Job* before) {
    findings found;
    fit_into_scope(job, before, scope, "", found);
    return error_lines(found);
  };
  auto job = valid_job(job_keys("networks: [{mode: container}]"));
  EXPECT_EQ(errors_of(job, nullptr), "");
  EXPECT_EQ(job.task().role(), "shop");
  EXPECT_EQ(job.task().networks(0).name(), "inner");
  scope.allowed_networks["shop"].clear();
  EXPECT_THAT(errors_of(job, nullptr),
              StartsWith("/networks: the task policy"));
  EXPECT_EQ(errors_of(job, &job), "");
  job = valid_job(job_keys("role: shopping"));
  EXPECT_THAT(errors_of(job, nullptr),
              StartsWith("/role: role shopping is outside"));
}

TEST(JobValidatorTest, ChecksTheParametersOfARun) {
  auto errors_of = [](const char* name, const std::string& value) {
    parameter_map given;
    given[name] = value;
    findings found;
    validate_parameters(valid_job(job_keys("parameters: {DAY: ''}")), given,
                        "/p", found);
    return error_lines(found);
  };
  EXPECT_EQ(errors_of("DAY", "$(date)\n"), "");
  EXPECT_THAT(errors_of("PATH", "."), StartsWith("/p/PATH: is not among"));
  EXPECT_THAT(errors_of("DAY", {'\0'}), StartsWith("/p/DAY: must not contain"));
  EXPECT_THAT(errors_of("DAY", std::string(parameters_bytes_limit, 'x')),
              StartsWith("/p: are larger"));
}

} // namespace
} // namespace agora::jobs
