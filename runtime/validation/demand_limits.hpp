// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace agora {

/// Of one framework.
inline constexpr size_t demands_limit = 1'000;

/// Of one demand, serialized.
inline constexpr size_t demand_bytes_limit = size_t{1} << 20;

/// Priorities lie between its negative and it.
inline constexpr int32_t priority_limit = 1'000;

/// Each task gets the addresses of all, and all are in one log entry.
inline constexpr uint32_t gang_size_limit = 256;

/// Of a preempted task's drain, and of its grace period.
inline constexpr std::chrono::nanoseconds preemption_wait_limit
  = std::chrono::seconds{60};

} // namespace agora
