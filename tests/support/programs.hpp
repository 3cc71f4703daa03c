// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/check.hpp"
#include "tests/support/child_process.hpp"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <memory>
#include <poll.h>
#include <sstream>
#include <string>
#include <vector>

// Runs the programs of AGORA_BIN_DIR, for the fixtures of real clusters.

namespace agora {

/// The path of one of our programs.
inline std::string program(const std::string& name) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no test changes it.
  const auto* folder = std::getenv("AGORA_BIN_DIR");
  AGORA_CHECK(folder != nullptr);
  return std::string{folder} + "/" + name;
}

struct ended_program {
  /// As child_process::wait returns it.
  int code = -1;
  std::string out;
  std::string err;
};

/// Runs one of our programs to its end.
inline ended_program run_program(std::vector<std::string> arguments,
                                 std::vector<std::string> environment = {}) {
  arguments.front() = program(arguments.front());
  child_process child{std::move(arguments), std::move(environment)};
  auto code = child.wait(std::chrono::seconds{60});
  return {code, child.out(), child.err()};
}

struct node_launch {
  /// "master" or "agent".
  std::string kind;
  /// The work directory. The log is DIRECTORY.log, and starts empty.
  std::string directory;
  std::string address;
  std::vector<std::string> flags = {};
  std::vector<std::string> environment = {};
  /// A command that executes its arguments.
  std::vector<std::string> wrapper = {};
};

/// Starts a node, and does not wait for it.
inline std::unique_ptr<child_process> launch_node(const node_launch& node) {
  auto log = node.directory + ".log";
  std::filesystem::remove(log);
  auto words = node.wrapper;
  words.insert(words.end(),
               {program("agorad"), node.kind, "--work-dir", node.directory,
                "--listen", node.address, "--log-file", log});
  words.insert(words.end(), node.flags.begin(), node.flags.end());
  return std::make_unique<child_process>(std::move(words), node.environment);
}

/// Empty if there is no such file.
inline std::string contents(const std::string& path) {
  const std::ifstream in{path};
  std::ostringstream all;
  all << in.rdbuf();
  return all.str();
}

/// Polls until `condition` holds; false after `timeout`.
template <class Condition>
bool eventually(Condition condition,
                std::chrono::seconds timeout = std::chrono::seconds{90}) {
  auto end = std::chrono::steady_clock::now() + timeout;
  // The pauses grow, because many conditions start a program.
  for (int pause = 10; !condition(); pause = std::min(pause + 2, 100)) {
    if (std::chrono::steady_clock::now() >= end)
      return false;
    ::poll(nullptr, 0, pause);
  }
  return true;
}

} // namespace agora
