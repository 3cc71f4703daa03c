// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/container/container_config.hpp"
#include "runtime/process/process_identity.hpp"

#include <atomic>

namespace agora {

/// A copy of a backup's volumes that shows all their files at one moment. Its
/// functions block, and are called in this order.
class volume_copy {
public:
  /// A container that may write to one of the volumes.
  struct writer {
    /// For a nested container, its parent: they share a cgroup.
    container_id container;
    process_identity shim;
  };

  virtual ~volume_copy() = default;

  /// Copies the files while the app runs.
  virtual status copy_live() = 0;

  /// Repeats what has changed since, with the writers paused for a limited
  /// time.
  virtual status copy_paused(const std::vector<writer>& writers) = 0;

  /// Any thread may set it. A call in progress then fails soon.
  std::atomic<bool> is_over = false;
};

} // namespace agora
