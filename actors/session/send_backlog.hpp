// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <utility>

namespace agora {

/// An owner's upper estimate of the bytes that wait in a session's queue. The
/// owner stops producing while it is full, so that the queue never overflows.
class send_backlog {
public:
  static constexpr size_t limit_bytes = size_t{8} << 20;

  /// What a body counts besides its bytes, because the queue also limits their
  /// number.
  static constexpr size_t body_weight = size_t{2} << 10;

  void add(size_t bytes) {
    unprobed_ += bytes;
  }

  bool is_full() const {
    return probed_ + unprobed_ >= limit_bytes;
  }

  /// Whether to send a session_drain request now, after all that was added.
  /// Only one is open at a time.
  bool take_probe() {
    if (probed_ != 0 || unprobed_ < limit_bytes / 8)
      return false;
    probed_ = std::exchange(unprobed_, 0);
    return true;
  }

  /// That request was answered.
  void drained() {
    probed_ = 0;
  }

private:
  size_t probed_ = 0;
  size_t unprobed_ = 0;
};

} // namespace agora
