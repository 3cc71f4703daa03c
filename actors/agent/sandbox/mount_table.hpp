// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

namespace agora {

/// The mounts of a process. It answers without touching them, so it cannot
/// hang.
class mount_table {
public:
  struct entry {
    std::string id;
    std::string parent;
    std::string device;
    std::filesystem::path target;
  };

  /// @param text Of /proc/PID/mountinfo.
  explicit mount_table(std::string_view text);

  /// The mount that a canonical path leads to; all empty if there is none.
  entry find(const std::filesystem::path& path) const;

  /// Where the mount with this id is; empty if there is none.
  std::filesystem::path target_of(const std::string& id) const;

private:
  std::vector<entry> entries_;
};

/// Whether `path` is `base` or below it. Neither may end in a slash, but for
/// "/".
bool is_at_or_below(const std::filesystem::path& path,
                    const std::filesystem::path& base);

/// The mount points in `etc`/fstab and in the units of `etc`/systemd/system.
std::vector<std::filesystem::path>
configured_mount_points(const std::filesystem::path& etc);

} // namespace agora
