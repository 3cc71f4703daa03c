// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <functional>

namespace agora::load {

/// One core for the masters and another for the load, so that the load does not
/// take the masters' time.
class core_split {
public:
  /// Moves the calling thread, and what it starts, to the load's core.
  /// @returns errc::invalid_config if it may use only one core.
  static result<core_split> begin();

  /// Calls `start` on the masters' core, which its processes inherit.
  status on_masters_core(const std::function<status()>& start) const;

private:
  int masters_ = -1;
  int load_ = -1;
};

} // namespace agora::load
