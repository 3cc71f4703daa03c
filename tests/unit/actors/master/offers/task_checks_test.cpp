// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/offers/task_validator.hpp"
#include "tests/unit/actors/master/master_fixture.hpp"

#include <gmock/gmock.h>

namespace agora::test {
namespace {

using testing::HasSubstr;

class TaskChecksTest : public master_test {
protected:
  TaskChecksTest() {
    task.mutable_health_check()->set_type(v1::HealthCheck::HTTP);
    task.mutable_health_check()->mutable_http()->set_port(80);
  }

  std::string
  error_after(const std::function<void(v1::HealthCheck&)>& change) const {
    auto changed = task;
    change(*changed.mutable_health_check());
    auto bad = validate_task(changed, framework_id{"f"}, agent_id{"a"});
    return bad ? agora::text_of(bad) : "";
  }

  v1::TaskInfo task = command_task("t1", "a", "cpus:1");
};

TEST_F(TaskChecksTest, InvalidCheckIsRefusedByField) {
  EXPECT_EQ(error_after([](auto&) {}), "");
  EXPECT_THAT(error_after([](auto& check) {
                check.set_type(v1::HealthCheck::TCP);
              }),
              HasSubstr("health_check.type"));
  EXPECT_THAT(error_after([](auto& check) {
                check.mutable_http()->set_port(65'536);
              }),
              HasSubstr("port"));
  EXPECT_THAT(error_after([](auto& check) {
                check.mutable_http()->set_path("@host/");
              }),
              HasSubstr("http.path"));
  EXPECT_THAT(error_after([](auto& check) {
                check.mutable_http()->set_scheme("file");
              }),
              HasSubstr("http.scheme"));
  EXPECT_THAT(error_after([](auto& check) {
                check.set_interval_seconds(NAN);
              }),
              HasSubstr("interval"));
}

} // namespace
} // namespace agora::test
