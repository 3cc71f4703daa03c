// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/process/use_reading.hpp"
#include "tools/agora-shim/task_streams.hpp"

#include <sys/types.h>

namespace agora::shim {

/// How the task's first process ended, as waitid(2) tells it.
struct task_end {
  int code = 0;   // CLD_EXITED, CLD_KILLED or CLD_DUMPED
  int status = 0; // exit code or signal
  /// The process that last told the shim to stop it; or 0.
  pid_t stopped_by = 0;
  /// Of all processes that were reaped, without `memory`.
  use_reading used = {};

  bool has_succeeded() const {
    return status == 0 && stopped_by == 0;
  }
};

/// Waits until the task's first process has ended and none of its descendants
/// is left: the calling process must be their subreaper. What the first process
/// leaves behind is killed, unless terminate_signal has come: then all
/// processes may run on until kill_signal.
///
/// All signals must be blocked. Descendants that this process may not kill
/// (set-user-id programs, under an agent that is not root) are waited for.
///
/// Meanwhile it copies `streams`.
/// @param task 0 if it has not started: only what else runs is ended.
/// @param init Of the container; or 0.
/// @param alarm A descriptor that asks for a kill by being readable; or -1.
task_end watch_task(pid_t task, pid_t init, int alarm, task_streams& streams,
                    stop_request stop);

/// The same for an init step. After a success that no stop request has caused,
/// only the step's process group is killed, and the container stays.
task_end watch_step(pid_t step, pid_t init, int alarm, task_streams& streams,
                    stop_request stop);

} // namespace agora::shim
