// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/sandbox/sandbox_files.hpp"

namespace agora {

// The data of a retained volume is in `volumes/.retained.ROLE/TIME.NAME`, which
// only the agent's user can enter. The name holds all that a restore needs, so
// each change is one rename: it survives a crash, and can be repeated. For
// listings, the link `label.TIME.NAME` beside it has "ROLE ID" in full.

struct labelled_volume {
  std::filesystem::path path;
  std::string role;
  std::string id;
  /// A volume of that role and id has other data by now.
  bool is_replaced = false;
};

/// The retained volumes of one disk. One that lacks its label has no id.
/// Blocks.
std::vector<labelled_volume>
labelled_volumes(const std::filesystem::path& root);

/// Moves a retained volume to the trash, and removes its label.
/// @returns errc::io_failed.
status discard_retained(const std::filesystem::path& path);

/// A volume that is not there is no error.
/// @param from Where its data is, if not in its place.
/// @returns errc::io_failed.
status retain_volume(const volume_remove& what,
                     const std::filesystem::path& from = {});

/// The data of this volume that `owner` has retained; empty if there is none.
std::filesystem::path find_retained(const std::filesystem::path& volume,
                                    const std::string& owner);

/// Renames retained data, and removes its label. An empty path is no error.
status move_retained(const std::filesystem::path& path,
                     const std::filesystem::path& to);

/// Retains it if it has an owner.
/// @returns errc::io_failed, also while its disk is missing.
status remove_or_retain_volume(const volume_remove& what);

/// Does nothing if the volume is in its place, or its data is gone.
/// @returns errc::io_failed.
status restore_volume(const volume_restore& what);

/// The same for the framework of a sandbox that is about to mount the volume.
/// Masters that were restored from a backup may not know of the RETAIN.
status reclaim_volume(const std::filesystem::path& directory,
                      const std::filesystem::path& sandbox);

/// Deletes the retained volumes of one disk that are due, and empties its
/// trash. Blocks.
void collect_volumes(const volumes_purge& what);

} // namespace agora
