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
    auto log = file("second.log");
    std::filesystem::remove(log);
    second_ = std::make_unique<child_process>(std::vector<std::string>{
      program("agorad"), "master", "--id", "2", "--work-dir", file("second"),
      "--listen", second_address(), "--log-file", log});
    ASSERT_TRUE(eventually([&] {
      return contents(log).find("master up listen=") != std::string::npos;
    }))
      << contents(log);
  }

  void kill_second() {
    second_->signal(SIGKILL);
    ASSERT_NE(second_->wait(), -1);
  }

  command_result add_second() {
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
