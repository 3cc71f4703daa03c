// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/containerizer/container_phases.hpp"

// Containers of tasks that have v1::VolumeWork.

namespace agora {

inline bool has_volume_work(const container_start& what) {
  return what.config && what.config->volume_work && what.parent.empty();
}

/// Replaces the command by the runner, and mounts a tenant's repository.
/// @pre Its secrets are resolved.
status configure_runner(containerizer_ptr self, container_start& what);

/// What any container holds in volume_locks.
std::vector<volume_link> locks_of(containerizer_ptr self,
                                  const container_start& what);

/// Lets the app of a stopped backup start once the runner has read its volumes.
/// The check and the pruning that follow read the backups of all apps.
void tend_stopped_backup(containerizer_ptr self, const container_id& id);

} // namespace agora
