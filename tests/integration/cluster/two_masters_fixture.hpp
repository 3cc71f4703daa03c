// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/integration/cluster/cluster_fixture.hpp"

namespace agora {

/// A master that began alone, and a second one for it to take in.
class two_masters_fixture : public cluster_fixture {
protected:
  std::string second_address() const {
    return second_address_.text();
  }

  /// Starts master 2, on the directory that it had if it ran before.
  void start_second() {
    second_ = launch_node(
      {"master", file("second"), second_address(), {"--id", "2"}});
    ASSERT_TRUE(logs("second", "master up listen="));
  }

  void kill_second() {
    second_->signal(SIGKILL);
    ASSERT_NE(second_->wait(), -1);
  }

  ended_program add_second() {
    return agora({"masters", "add", "2=" + second_address()});
  }

  void expect_all_agree() {
    EXPECT_TRUE(eventually([&] {
      auto all = agora({"log", "verify"});
      return all.code == 0 && all.out.find("all agree") != std::string::npos;
    }))
      << agora({"log", "verify"}).out << agora({"log", "status"}).out;
  }

private:
  reserved_address second_address_;
  std::unique_ptr<child_process> second_;
};

} // namespace agora
