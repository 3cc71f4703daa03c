// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/containerizer/containerizer_actor.hpp"

namespace agora {

// Runs the disk_meter on threads, and carries out what the disk_planner
// decides.

/// From now on, scans the sandboxes and volumes of isolated containers, and
/// kills those over their limit. It reports unrequested disk to the agent.
/// An agent without a meter reports only its retained volumes.
void watch_disks(containerizer_ptr self);

/// Kills the containers, and deletes the files, that the master has chosen.
void reclaim_disk(containerizer_ptr self, const session::UnrequestedDisk& what);

/// Ends the container's locking phase. Under a quota or on a full disk it first
/// measures the volumes, which could otherwise grow with each start.
void find_overfull_volumes(containerizer_ptr self, const container_id& id);

/// Fails if the container has no volume, and the root disk has no room for new
/// work.
status check_disk_room(containerizer_ptr self, const container_start& what);

/// Counts the sandbox of an ended container against its quota, if it has one.
void count_sandbox(containerizer_ptr self, const container_start& ended);
void count_sandbox(containerizer_ptr self, const std::filesystem::path& sandbox,
                   const std::string& disk_role);

} // namespace agora
