// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include "agora/volume/copies.pb.h"

#include <filesystem>

namespace agora {

// rsync skips a file with the same size and mtime, which an app can restore.
// Checksums of all files would stop the app for as long as it takes to read
// them. So each pass compares inodes and ctimes with those of the pass before.

/// Follows no link, even one that takes a directory's place meanwhile.
/// @param is_in_use Waits for the writes in flight on each file that it stamps.
result<volume::CopyListing> list_tree(const std::filesystem::path& root,
                                      bool with_owners, bool is_in_use = false);

/// Makes rsync compare the content of each file of the copy at `root`, unless
/// both listings of the source have the same stamp for it.
/// @returns the bytes of the unchanged files.
result<uint64_t> mark_changed_files(const std::filesystem::path& root,
                                    const volume::CopyListing& before,
                                    const volume::CopyListing& now);

} // namespace agora
