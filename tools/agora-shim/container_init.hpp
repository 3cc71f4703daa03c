// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora-shim/launch_plan.hpp"

#include <csignal>

namespace agora::shim {

/// Makes init exit once it has no child left.
inline constexpr int release_signal = SIGUSR2;

/// Starts the process that creates the container's namespaces and then reaps
/// its orphans, and sets `plan.init`. It dies with the shim, and the kernel
/// then kills the rest of its pid namespace. A task that is to be process 1
/// gets another pid namespace.
/// @returns its pid; 0 with `failure` set and no child left.
pid_t start_init(launch_plan& plan, start_failure& failure);

} // namespace agora::shim
