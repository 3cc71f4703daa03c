// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/process/process_identity.hpp"

#include <filesystem>
#include <map>
#include <set>
#include <vector>

// An isolated task starts with an empty file system over the volumes of each
// disk. What is here keeps it out of disks that become usable later. All of it
// blocks, and takes the disk_link.

namespace agora {

/// Mounts that file system for tasks that run already. One for each disk.
class disk_cover {
public:
  /// Skips tasks that are not isolated, or cannot see the disk. Logs failures.
  void apply(const std::filesystem::path& link,
             const std::vector<process_identity>& tasks);

private:
  /// The disk's mount on the host, and the tasks that it is hidden from.
  std::string mount_;
  std::set<std::string> done_;
};

/// Lets only root enter the roles' directories, which also stops a task that
/// evades the cover in a mount namespace of its own. Those that are closed for
/// good, for a tenant or a user namespace, stay so.
/// @param used The directories in use, each with whether it must be open.
/// @param may_close False: it only opens directories.
/// @returns errc::io_failed.
status restrict_role_directories(const std::filesystem::path& link,
                                 std::map<std::filesystem::path, bool> used,
                                 bool may_close);

bool is_closed_for_good(const std::filesystem::path& role_directory);

} // namespace agora
