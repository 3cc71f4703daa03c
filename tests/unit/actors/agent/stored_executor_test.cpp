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

} // namespace
} // namespace agora
