// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

namespace agora::kit {

/// How tasks compete for room.
struct task_class {
  /// Such tasks take only the offers for their demand, so that the allocator's
  /// order decides among them.
  bool needs_demand() const {
    return is_preemptible || is_gang;
  }

  bool is_preemptible = false;
  bool is_gang = false;
  int32_t priority = 0;
};

} // namespace agora::kit
