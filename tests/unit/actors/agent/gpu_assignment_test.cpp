// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/core/resource_fit.hpp"
#include "actors/agent/machine/agent_machine.hpp"
#include "runtime/process/cgroup_files.hpp"

#include <gtest/gtest.h>

namespace agora {
namespace {

class GpuAssignmentTest : public ::testing::Test {
protected:
  GpuAssignmentTest() {
    // The executor has the first GPU, and its task the second.
    EXPECT_TRUE(stored_.tasks.emplace_back().ParseFromString(
      read_small_file(AGORA_AGENT_FIXTURES "gpu-task-1.record")));
    EXPECT_TRUE(stored_.executors.emplace_back().ParseFromString(
      read_small_file(AGORA_AGENT_FIXTURES "gpu-executor-1.record")));
  }

  void recover() {
    agent_options options;
    options.gpus = {offered_.begin(), offered_.end()};
    machine_.emplace(options, std::string(16, 'r'));
    machine_->recover(stored_, std::string(16, 'u'), "boot", {});
  }

  /// Null if the agent has turned it away.
  const held_task* launch(const std::string& id, double gpus) {
    session::RunTasks request;
    request.mutable_framework()->mutable_id()->set_value("f");
    auto& info = *request.add_launches()->add_tasks() = stored_.tasks[0].info();
    info.mutable_task_id()->set_value(id);
    info.mutable_resources(0)->mutable_scalar()->set_value(gpus);
    info.mutable_command()->set_value("train");
    machine_->run(request, {});
    return machine_->books().tasks.find({framework_id{"f"}, task_id{id}});
  }

  status check_fit(bool is_over = false) const {
    return check_gpus_fit(stored_, offered_, [&](const std::string&) {
      return is_over;
    });
  }

  gpu_set offered_{
    {"/dev/g0", "x/g=0"}, {"/dev/g1", "x/g=1"}, {"/dev/g2", "x/g=2"}};
  agent_checkpoint stored_;
  std::optional<agent_machine> machine_;
};

TEST_F(GpuAssignmentTest, StoredGpusStayTakenUntilTheirHoldersEnd) {
  recover();
  EXPECT_EQ(launch("large", 2), nullptr);
  EXPECT_EQ(launch("small", 1)->gpus, (gpu_set{{"/dev/g2", "x/g=2"}}));
  machine_->process_changed(container_failed{container_id{"c"}, "gone"}, {});
  offered_.erase("/dev/g2");
  EXPECT_EQ(launch("large", 2)->gpus, offered_);
}

TEST_F(GpuAssignmentTest, RefusesAFractionOfADevice) {
  recover();
  EXPECT_EQ(launch("half", 0.5)->refusal.state(), v1::TASK_ERROR);
}

TEST_F(GpuAssignmentTest, ABareNumberIsNeitherAssignedNorChecked) {
  offered_.clear();
  EXPECT_FALSE(check_fit());
  recover();
  const auto* task = launch("any", 7.5);
  EXPECT_FALSE(task->refused());
  EXPECT_TRUE(task->gpus.empty());
}

TEST_F(GpuAssignmentTest, RefusesToStartIfAGpuInUseCouldBeGivenAgain) {
  EXPECT_FALSE(check_fit());
  offered_.erase("/dev/g1");
  EXPECT_NE(text_of(check_fit()).find("has x/g=1"), std::string::npos);
  stored_.tasks[0].clear_gpus();
  EXPECT_NE(text_of(check_fit()).find("bare number"), std::string::npos);
  EXPECT_FALSE(check_fit(true));
}

} // namespace
} // namespace agora
