// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/network/network_programs.hpp"

#include <gmock/gmock.h>
#include <sys/mount.h>

#include <sched.h>

namespace agora::network {

/// A machine with namespaces of its own, whose cable leads nowhere.
class KernelTest : public ::testing::Test {
public:
  void SetUp() override {
    if (::unshare(CLONE_NEWNET | CLONE_NEWNS) != 0)
      GTEST_SKIP() << "this needs root, and namespaces";
    ASSERT_EQ(::mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr), 0);
    ASSERT_EQ(::mount("tmpfs", "/run", "tmpfs", 0, nullptr), 0);
    shell("ip link set lo up; ip link add cable up type veth peer name plug;"
          "ip link set plug up; ip address add 198.18.0.1/16 dev cable");
  }

  static std::string shell(const std::string& script) {
    auto output = run_program({"sh", "-ec", script});
    EXPECT_TRUE(output) << script << ": " << text_of(output.error());
    return output ? *output : "";
  }
};

} // namespace agora::network
