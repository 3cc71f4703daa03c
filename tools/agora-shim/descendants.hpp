// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/types.h>

namespace agora::shim {

/// Sends SIGTERM once to every descendant of this process, in whichever group
/// or session, and SIGCONT so that stopped ones can handle it.
/// @param group The task's process group, which is signalled as a whole so that
///              no fork slips through; 0 if there is none any more.
void terminate_descendants(pid_t group);

/// The same with SIGKILL. A command that runs in another container's pid
/// namespace needs this: its orphans would go to that namespace's process 1.
void kill_descendants(pid_t group);

/// Kills every child of this process. Children only: no other process can reap
/// them, so their pids cannot have been reused. Their own children become ours
/// when they die.
void kill_children();

/// Whether a child of `parent` has yet to exit.
bool has_live_child(pid_t parent);

} // namespace agora::shim
