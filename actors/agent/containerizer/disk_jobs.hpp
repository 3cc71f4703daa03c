// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/containerizer/container_phases.hpp"

// Work on mount and path disks. It shares no thread with the work on other
// disks, so a disk that hangs holds up only its own users.

namespace agora {

struct disk_job {
  /// The disk_link of each disk that it touches. If there is none, the work is
  /// for the keepers.
  std::set<std::filesystem::path> disks;
  /// See job_tags::key.
  std::string key;

  lane_slot lane(containerizer_ptr self) const;
};

/// Its key is a volume, so that a removal cannot overtake a launch that was
/// given up.
disk_job job_for_volumes(containerizer_ptr self,
                         const std::vector<volume_link>& volumes);
disk_job job_for_volume(containerizer_ptr self,
                        const std::filesystem::path& directory);

/// For work of which a disk has one at a time.
disk_job disk_chore(const std::filesystem::path& link, const char* name);

using disk_continuation = std::function<void(const status&)>;

/// Runs `work`, and then `then` in the actor. That gets errc::timeout without
/// waiting for the work if one of the disks hangs, or after `timeout`.
void on_disks(containerizer_ptr self, const disk_job& job,
              std::chrono::milliseconds timeout, std::function<status()> work,
              disk_continuation then);

} // namespace agora
