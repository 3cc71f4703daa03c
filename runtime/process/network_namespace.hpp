// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/process/unique_fd.hpp"

#include <fcntl.h>
#include <filesystem>
#include <functional>
#include <sched.h>
#include <thread>

namespace agora {

/// Runs `work` on a thread in the network namespace that the file `space`
/// stands for. Does nothing if that is gone, or cannot be entered.
inline void run_within(const std::filesystem::path& space,
                       const std::function<void()>& work) {
  std::thread{[&] {
    const unique_fd file{::open(space.c_str(), O_RDONLY | O_CLOEXEC)};
    if (file && ::setns(file.get(), CLONE_NEWNET) == 0)
      work();
  }}.join();
}

} // namespace agora
