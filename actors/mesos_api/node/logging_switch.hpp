// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/workers/owned_actor.hpp"

#include <chrono>

namespace agora::mesos {

/// Owns the actor that turns the debug log on for a while. Its calls block.
class logging_switch {
public:
  explicit logging_switch(caf::actor_system& system);

  /// 0 is the configured level; any other is "debug", for at most a week.
  void set(uint32_t level, std::chrono::nanoseconds duration);

  uint32_t level() const;

private:
  owned_actor actor_;
};

} // namespace agora::mesos
