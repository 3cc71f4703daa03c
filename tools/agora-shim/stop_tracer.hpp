// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/types.h>

namespace agora::shim {

// The kernel drops the signals that a container's process 1 has no handler for,
// so a plain script would sit out its whole grace period. Its signal masks do
// not tell such a program from others: tini waits for signals without a
// handler, and Node's handler only raises the signal again. But a tracer sees
// each delivery. So the shim traces process 1 while it stops.

/// If the host forbids this, the program has its grace period, as in Docker.
void trace_signals(pid_t task);

/// For a task that waitid has reported as trapped.
/// @returns the signal that would now end any other process; the task then
/// stays
///          stopped. Otherwise 0, and it goes on.
int take_fatal_signal(pid_t task, int stop_signal);

} // namespace agora::shim
