// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/process/unique_fd.hpp"

#include <filesystem>

// What a copy of a volume needs before it can take a file with the same ctime
// for unchanged.

namespace agora {

/// Whether the first write to a synced page of a mapped file sets its ctime.
bool has_reliable_ctimes(const std::filesystem::path& root);

/// A `write` sets the ctime only as it begins. If a copy overtook a long one,
/// no later pass would look for its end.
/// @returns whether the writes that began before this call have ended.
bool await_writes(const unique_fd& file);

/// Writes all dirty data of the file system that has this directory.
status sync_file_system(const std::filesystem::path& directory);

} // namespace agora
