// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/process/unique_fd.hpp"

#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <functional>
#include <sched.h>
#include <thread>

namespace agora {

/// Runs `work`, which enters or creates namespaces. That changes a thread for
/// good, so it gets one of its own.
/// @returns its errno if it returns false, or else 0.
inline int run_changing_namespaces(const std::function<bool()>& work) {
  auto error = 0;
  std::thread{[&] {
    error = work() ? 0 : errno;
  }}.join();
  return error;
}

/// Runs `work` in the network namespace that the file `space` stands for. Does
/// nothing if that is gone, or cannot be entered.
inline void run_within(const std::filesystem::path& space,
                       const std::function<void()>& work) {
  run_changing_namespaces([&] {
    const unique_fd file{::open(space.c_str(), O_RDONLY | O_CLOEXEC)};
    if (!file || ::setns(file.get(), CLONE_NEWNET) != 0)
      return false;
    work();
    return true;
  });
}

} // namespace agora
