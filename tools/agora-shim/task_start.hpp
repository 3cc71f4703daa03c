// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora-shim/launch_plan.hpp"
#include "tools/agora-shim/task_streams.hpp"

#include <sys/types.h>

namespace agora::shim {

/// Starts the task as a child, first process of a session of its own. Returns
/// once its program has been executed, with its pid; or 0, with `failure` set,
/// which must be in shared memory.
///
/// All signals must be blocked, and descriptors 0 to 3 be the shim's own, and
/// all others be closed on execution.
pid_t start_task(const launch_plan& plan, const task_streams& streams,
                 start_failure& failure);

} // namespace agora::shim
