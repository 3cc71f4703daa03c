// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/machine/agent_machine.hpp"
#include "actors/agent/machine/attachment.hpp"
#include "runtime/process/cgroup_files.hpp"

#include <gtest/gtest.h>

#include <string>

namespace agora {
namespace {

/// What an agent with this checkpoint tells the master of its executor.
session::HeldExecutor attached_with(const std::string& fixture) {
  agent_checkpoint stored;
  EXPECT_TRUE(stored.executors.emplace_back().ParseFromString(
    read_small_file(AGORA_AGENT_FIXTURES + fixture)));
  agent_machine machine{{}, std::string(16, 'r')};
  machine.recover(stored, std::string(16, 'u'), "boot", {});
  return make_attach(machine.books()).executors().at(0);
}

TEST(StoredExecutorTest, NamesTheLaunchThatStartedIt) {
  EXPECT_EQ(launch_id_of(attached_with("executor-1.record").first_launch()),
            (launch_id{1, 7}));
}

TEST(StoredExecutorTest, NamesNoLaunchIfAnOlderAgentStartedIt) {
  EXPECT_FALSE(attached_with("gpu-executor-1.record").has_first_launch());
}

TEST(StoredExecutorTest, NamesTheNewestLaunchFromBeforeItsStart) {
  agent_machine machine{{}, std::string(16, 'r')};
  machine.recover({}, std::string(16, 'u'), "boot", {});
  auto launch = [&](uint64_t index) {
    session::RunTasks request;
    request.mutable_framework()->mutable_id()->set_value("f");
    auto& one = *request.add_launches();
    set_wire(one.mutable_launch_id(), launch_id{1, index});
    auto& task = *one.add_tasks();
    task.mutable_task_id()->set_value(std::to_string(index));
    task.mutable_executor()->mutable_executor_id()->set_value("e");
    task.mutable_executor()->mutable_command()->set_value("./run");
    machine.run(request, {});
  };
  launch(5);
  launch(7);
  machine.stored({{task_key{framework_id{"f"}, task_id{"7"}}}}, {});
  launch(9);
  auto attach = make_attach(machine.books());
  EXPECT_EQ(launch_id_of(attach.executors().at(0).first_launch()),
            (launch_id{1, 7}));
}

} // namespace
} // namespace agora
