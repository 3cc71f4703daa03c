// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/process/shim/shim_spawn.hpp"

#include <vector>

namespace agora {

/// A launcher's shims between two tasks. It has no timer: a shim that gets no
/// task exits by itself. Only the launcher's thread uses it.
class idle_shims {
public:
  /// Each takes a process and a descriptor. Further ones are killed.
  static constexpr size_t shims_limit = 256;

  idle_shims() = default;
  idle_shims(const idle_shims&) = delete;
  idle_shims& operator=(const idle_shims&) = delete;
  ~idle_shims();

  /// @param number Names the shim's socket in epoll.
  /// @param reuse_class Empty if the shim must get no other task.
  void add(uint64_t number, std::string reuse_class, spawned_shim shim);

  /// Sends `spec` to a shim of that class, and returns the shim. Without a
  /// result, no shim has got it.
  std::optional<spawned_shim> hand_over(const std::string& reuse_class,
                                        const unique_fd& spec);

  /// Reaps the shim whose socket has ended, if it is one of these.
  void reap(uint64_t number);

private:
  struct entry {
    uint64_t number = 0;
    std::string reuse_class;
    spawned_shim shim;

    void dismiss();
  };

  /// Oldest first.
  std::vector<entry> shims_;
};

} // namespace agora
