// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/mesos_api/master/stored_tasks.hpp"
#include "storage/cluster/format/state_keys.hpp"

#include <gtest/gtest.h>

#include <random>

namespace agora::mesos {

namespace {

stored_tasks stored_in(const std::map<std::string, std::string>& records) {
  return {[&records](std::string_view first, const store_visitor& visitor) {
            for (auto at = records.lower_bound(std::string{first});
                 at != records.end(); ++at)
              if (visitor(at->first, at->second) == visit::stop)
                break;
            return status{};
          },
          1};
}

TEST(StoredTasks, EachTaskGetsItsOwnStateAcrossBatches) {
  std::mt19937 random{7};
  std::map<std::string, std::string> records;
  std::map<std::string, v1::TaskState> expected;
  for (int i = 0; i < 7000; ++i) {
    cluster::TaskRecord task;
    task.set_framework_id(i % 5 == 0 ? "f" : "f-1");
    task.set_task_id(std::to_string(i));
    const framework_id owner{task.framework_id()};
    records[state_keys::of_task(owner, task.task_id())]
      = task.SerializeAsString();
    cluster::TaskStateRecord state;
    state.set_state(std::array{v1::TASK_STAGING, v1::TASK_RUNNING,
                               v1::TASK_KILLING, v1::TASK_FAILED}
                      .at(random() % 4));
    if (state.state() != v1::TASK_STAGING)
      records[state_keys::of_task_state(owner, task.task_id())]
        = state.SerializeAsString();
    expected[task.task_id()] = state.state();
  }
  for (const auto& [framework, count] :
       {std::pair{"", 7000}, {"f", 1400}, {"f-1", 5600}}) {
    int right = 0;
    EXPECT_FALSE(stored_in(records).for_each_task(
      framework, [&](const v1::Task& task, int64_t) {
        right += task.state() == expected[task.task_id().value()] ? 1 : -1;
        return true;
      }));
    EXPECT_EQ(right, count) << framework;
  }
}

TEST(StoredTasks, ADamagedRecordIsAnError) {
  const std::map<std::string, std::string> records{{"task/f/t", ""},
                                                   {"task_state/f/t", "\xff"}};
  EXPECT_EQ(code_of(stored_in(records).for_each_task("",
                                                     [](auto&, int64_t) {
                                                       return true;
                                                     })),
            errc::store_corrupt);
}

} // namespace

} // namespace agora::mesos
