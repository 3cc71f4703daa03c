// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <sys/stat.h>

#include <filesystem>
#include <functional>

// Brings the copy of one file up to date. Only the caller may change the copy,
// but an app may change the original meanwhile.

namespace agora {

/// Gets the bytes of each step of a copy. An error ends the copy.
using mirror_progress = std::function<status(uint64_t read, uint64_t written)>;

/// Shares the blocks where the disk can. Elsewhere it writes only the parts
/// that differ, and keeps holes.
status mirror_content(const std::string& original,
                      const std::filesystem::path& copy,
                      const mirror_progress& progress);

/// The owner, extended attributes, mode and times, as far as this process may
/// set them. It follows a link at `original`, but not at `copy`.
status mirror_attributes(const std::string& original, const struct stat& info,
                         const std::filesystem::path& copy);

} // namespace agora
