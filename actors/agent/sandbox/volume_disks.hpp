// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/resources/resource_tag.hpp"

#include <filesystem>
#include <set>
#include <string>
#include <vector>

namespace agora {

// An agent claims a mount or path disk once: it makes the directory
// `ROOT/agora-volumes/RANDOM`, and the link `<work>/volumes/.disk.ROOT` to it.
// That directory is laid out like `<work>/volumes`, and is only reached by the
// link. So a disk that is not mounted, or was swapped, is a dangling link and
// never an empty volume, and the disk's other files are never touched.

/// Holds the directories of all agents that have used the disk.
std::filesystem::path disk_directory(const std::string& root);

std::filesystem::path disk_link(const std::filesystem::path& work_dir,
                                const std::string& root);

bool is_disk_link(const std::filesystem::path& path);

/// The disk_link above a volume, live or retained; empty on the root disk.
std::filesystem::path disk_link_of(const std::filesystem::path& volume);

/// Of all disks that were ever claimed. It touches none of them.
std::set<std::filesystem::path>
stored_disk_links(const std::filesystem::path& work_dir);

/// As check_disk_of.
status check_disk_link(const std::filesystem::path& link);

/// Claims the disk if it is new, and checks that it can be written. Blocks.
/// @returns errc::io_failed, saying what is wrong and what to do.
status claim_disk(const std::filesystem::path& work_dir,
                  const disk_source& disk);

/// Whether the disk of a volume_directory is there.
/// @returns errc::not_found if it was never claimed, and so has no data; else
/// errc::io_failed.
status check_disk_of(const std::filesystem::path& volume);

} // namespace agora
