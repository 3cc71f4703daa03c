// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/sandbox/sandbox_files.hpp"

namespace agora {

// The data of a retained volume is in `volumes/.retained.ROLE/TIME.NAME`, which
// only the agent's user can enter. The name holds all that the agent knows of
// it, so each change is one rename: it survives a crash, and can be repeated.

/// A volume that is not there is no error.
/// @returns errc::io_failed.
status retain_volume(const volume_remove& what);

/// Does nothing if the volume is in its place, or its data is gone.
/// @returns errc::io_failed.
status restore_volume(const volume_restore& what);

/// The same for the framework of a sandbox that is about to mount the volume.
/// Masters that were restored from a backup may not know of the RETAIN.
status reclaim_volume(const std::filesystem::path& directory,
                      const std::filesystem::path& sandbox);

/// Deletes the retained volumes that are due, and logs each. Blocks.
/// @returns how many were deleted.
size_t expire_volumes(sandbox_files& files, const volumes_purge& what);

} // namespace agora
