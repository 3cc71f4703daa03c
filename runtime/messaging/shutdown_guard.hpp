// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <concepts>
#include <mutex>

namespace agora {

/// Keeps detached threads out of an actor system that is being destroyed. A
/// sender still uses the scheduler after the receiver has got the message.
class shutdown_guard {
public:
  void unless_closed(const std::invocable auto& send) {
    const std::lock_guard guard{mutex_};
    if (!is_closed_)
      send();
  }

  /// Waits for a send that has begun.
  void close() {
    const std::lock_guard guard{mutex_};
    is_closed_ = true;
  }

private:
  std::mutex mutex_;
  bool is_closed_ = false;
};

} // namespace agora
