// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/containerizer/disk_jobs.hpp"

// Says when, and for whom, the measures of sandbox/disk_access.hpp are taken.

namespace agora {

/// From now on, hides each disk from all tasks soon after it has become usable.
void keep_disks_hidden(containerizer_ptr self);

/// Does so at once, before a launch puts data on these disks.
void hide_disks(containerizer_ptr self, std::set<std::filesystem::path> links,
                const disk_continuation& then);

/// Keeps a new task from waiting for a disk that the agent already waits for.
/// The kernel queues a second lookup behind the first, where no signal ends it,
/// so the task could not end.
void avoid_busy_disks(containerizer_ptr self, isolation_spec& spec);

} // namespace agora
