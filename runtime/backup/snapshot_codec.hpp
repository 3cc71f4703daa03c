// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include "agora/v1/tasks.pb.h"
#include "agora/volume/backups.pb.h"

#include <chrono>
#include <string>
#include <vector>

namespace agora {

/// A backup, as the tags of restic's snapshot describe it.
struct tagged_backup {
  volume::Backup summary;
  std::string tenant;
  std::string app;
  uint64_t keep = 0;
  /// Below this size it is suspect. It is 0 if a user has accepted any size, or
  /// an older release has made it.
  uint64_t least_bytes = 0;
  /// The snapshots that record its trials, oldest first.
  std::vector<std::string> trials = {};
  /// Any of them has passed. A later one may have failed for another reason.
  bool is_proven = false;
  /// The snapshot that says it is complete. An older release has made none.
  std::string seal = {};
  /// A random word by which its seal names it. Its id would not do, since
  /// `restic copy` and `restic tag` change that.
  std::string run = {};
};

/// Oldest first.
using tagged_backups = std::vector<tagged_backup>;

/// The backup that `work` makes, without id, time and size.
tagged_backup backup_of(const v1::VolumeWork& work);

/// For `restic backup --tag`. Such a snapshot is a backup only once it is
/// sealed: restic also saves one that lacks files, and its runner may be killed
/// then.
std::string tags_of(const tagged_backup& backup);

/// Reads the output of `restic snapshots --json`, without foreign snapshots.
/// @param unsealed Gets those that are no backups, or not yet.
result<tagged_backups> read_snapshots(std::string_view json,
                                      tagged_backups& unsealed);

/// The ids of the seals in that output that are older than `before`, and whose
/// backups it lacks.
std::vector<std::string>
find_stray_seals(std::string_view json,
                 std::chrono::system_clock::time_point before);

/// Equal for the backups that one `keep` counts.
std::string lineage_key(const tagged_backup& backup);

/// The tags of the snapshot that records a trial. A tag on the backup itself
/// would change its id, and need the repository to itself.
std::string trial_tags(const std::string& backup, bool has_passed);

/// The same for a seal.
std::string seal_tags(const tagged_backup& backup);

/// Sets the sizes of dumps from the output of `restic find --json`. Before
/// 0.17, a snapshot does not have its size.
status read_dump_sizes(std::string_view json, tagged_backups& all);

} // namespace agora
