// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/process/unique_fd.hpp"
#include "tools/agorad/setup/machine_plan.hpp"

// One `init` or `join` runs on a machine at a time. With --foreground it keeps
// the lock while it supervises the nodes, and `leave` finds it by that.

namespace agora::setup {

/// @returns errc::store_locked if another process has it.
result<unique_fd> lock_machine(const machine_paths& paths);

/// The process that has the lock; 0 if it is not visible from here.
std::optional<pid_t> lock_holder(const machine_paths& paths);

} // namespace agora::setup
