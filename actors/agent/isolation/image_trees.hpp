// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <cstdint>
#include <filesystem>

// A tree is the upper directory of an overlay that is not mounted, or a part of
// one with the directories above it. A `path` is absolute in the container. A
// task has made these files, so no link in them is followed. All of this
// blocks.

namespace agora {

/// Whether `path` is a directory with a file that is not empty, at any depth.
/// What cannot be read counts as data.
bool has_data_below(const std::filesystem::path& tree, const std::string& path);

/// Gives the files of the user namespace with the root `from` to the one with
/// the root `to`; 0 for none. It can be repeated.
void shift_owners(const std::filesystem::path& tree, uint32_t from,
                  uint32_t to);

/// Moves the directory `path` into the tree `to`, which gets the missing
/// directories above it. It stays where it is if `to` has files there.
/// @returns errc::io_failed.
status move_subtree(const std::filesystem::path& tree, const std::string& path,
                    const std::filesystem::path& to);

/// Completes the directory `path` with the image's files that the overlay has
/// shown there, and puts it in the place of an empty volume, in one step.
/// @pre has_data_below(tree, path)
/// @returns errc::io_failed, also for a volume on another disk.
status move_into_volume(const std::filesystem::path& tree,
                        const std::string& path,
                        const std::filesystem::path& image,
                        const std::filesystem::path& volume);

} // namespace agora
