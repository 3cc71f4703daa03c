// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/base/wall_clock.hpp"

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace agora::backup {

/// The capacity is zero if the file system does not report it.
std::filesystem::space_info disk_space(const std::filesystem::path& path);

struct directory_options {
  /// It is created if its parent exists.
  std::filesystem::path path;
  /// At least 1.
  uint32_t keep = 24;
  /// A larger backup is verified by its checksums only: loading its state could
  /// double the master's memory.
  uint64_t loaded_bytes = uint64_t{32} << 20;
  std::function<std::filesystem::space_info(const std::filesystem::path&)> space
    = disk_space;
};

struct stored_backup {
  std::filesystem::path path;
  /// Orders the backups, whatever the clock did.
  uint64_t sequence = 0;
  uint64_t bytes = 0;
};

struct verified_backup {
  stored_backup file;
  wall_time made;
};

class backup_draft;

/// One member's backups, named TIME-CLUSTER-MEMBER-SEQUENCE.backup, in a
/// directory that others may share. It touches no other file. All calls block.
class backup_directory {
public:
  /// @param member The uid of the data directory. A restore makes a new one, so
  ///               it never rotates out the backups that it came from.
  backup_directory(directory_options options, const std::string& cluster,
                   const std::string& member);

  /// The oldest comes first.
  result<std::vector<stored_backup>> list() const;

  /// Verifies backups, from the newest on, until one is intact.
  std::optional<verified_backup> newest_intact() const;

  /// Begins a backup. The newest intact one survives any failure of it.
  /// @param label Follows the sequence number. A backup with a label is neither
  ///              listed nor ever deleted.
  result<std::unique_ptr<backup_draft>>
  begin(wall_time now, const std::string& label = {}) const;

  /// Deletes all but the newest `keep`. Call it only after a backup is
  /// finished.
  status rotate() const;

private:
  friend class backup_draft;

  result<std::vector<stored_backup>>
  list_ending(const std::string& suffix) const;
  result<stored_backup> prepare(const std::string& label) const;
  result<wall_time> verify(const std::string& path, uint64_t bytes) const;
  status make_room(uint64_t bytes) const;

  directory_options options_;
  /// "-CLUSTER-MEMBER-".
  std::string owner_;
};

} // namespace agora::backup
