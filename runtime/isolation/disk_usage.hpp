// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <utility>

namespace agora {

/// A device and an inode.
using file_identity = std::pair<uint64_t, uint64_t>;

/// By the directory that they count for, the bytes of files that have no name
/// but are still in use.
using deleted_files
  = std::map<file_identity, std::map<file_identity, uint64_t>>;

/// The bytes that a directory takes on its file system, as du(1) counts them.
/// It follows no link. A tree too deep to scan counts as larger than any limit.
uint64_t disk_usage(const std::filesystem::path& directory,
                    const deleted_files& deleted = {});

} // namespace agora
