// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <thread>

namespace agora {

/// Blocks the thread and polls, for what gives no event, such as another
/// program's start. @returns whether the condition held in time.
template <class Condition>
bool await_condition(std::chrono::milliseconds timeout, Condition holds) {
  auto deadline = std::chrono::steady_clock::now() + timeout;
  for (; !holds(); std::this_thread::sleep_for(std::chrono::milliseconds{2}))
    if (std::chrono::steady_clock::now() >= deadline)
      return false;
  return true;
}

} // namespace agora
