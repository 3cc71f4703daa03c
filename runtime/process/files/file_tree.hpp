// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace agora::files {

// Trees of files, as `agora cp` and `agora up` copy them. The static shim runs
// this code within containers, so it uses no library and no exceptions. No
// function follows a symbolic link.

/// Empty for success; else what has failed, and why.
using failure = std::string;

/// "cannot VERB PATH: " and the text of errno.
failure cannot(std::string_view verb, const std::string& path);

/// Begins the names of the directories in which copies are put together.
inline constexpr std::string_view staging_prefix = ".agora-incoming";

/// A directory, a regular file or a symbolic link.
struct tree_entry {
  /// "." for the tree's root, and "./a/b" below it.
  std::string path;
  uint32_t mode = 0;
  uint32_t uid = 0;
  uint32_t gid = 0;
  /// 0 for a link or a directory.
  uint64_t size = 0;
  int64_t modified_ns = 0;
  std::string link = {};
  /// When it got its name or attributes. No stream carries this.
  int64_t changed_ns = 0;
};

enum class walk : uint8_t { proceed, skip_children, stop };

/// Visits `name` in `directory` and all below it, parents first. It leaves out
/// devices, sockets, pipes and staging directories.
failure walk_tree(int directory, const std::string& name,
                  const std::function<walk(const tree_entry&)>& visit);

/// Calls `visit` with the names in a directory, until one fails.
failure for_each_name(int directory, const std::string& shown,
                      const std::function<failure(const std::string&)>& visit);

/// As openat, but the path has no link and stays below `directory`.
int open_plainly(int directory, const std::string& path, int flags);

} // namespace agora::files
