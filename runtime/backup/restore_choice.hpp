// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include "agora/volume/backups.pb.h"

#include <functional>
#include <map>
#include <optional>

// What can be decided about a restore before anything is changed.

namespace agora {

/// A volume of the instance that is restored.
struct restore_target {
  /// Its directory in a backup that is made today.
  std::string name;
  std::string persistence_id;
  /// Of the data that it has, or has lost; empty if that is unknown.
  std::string data_id = {};
  bool has_data = true;
};

struct restore_wish {
  std::vector<restore_target> volumes;
  /// Of the backup job.
  std::string lineage = {};
  /// The start of a backup's id.
  std::string backup = {};
  /// The last second at which the backup may have begun.
  std::optional<int64_t> until = {};
  /// The lineages of a resident instance's reservations, oldest first.
  std::vector<std::string> reservations = {};
};

/// Whether it is of this lineage, or of a successor.
bool is_of_lineage(const volume::Backup& backup, const std::string& lineage);

/// Highest for a backup of the same data, then for that data's sources, then
/// for the reservations from the last to the first; 0 for one of other data.
size_t kinship_of(const volume::Backup& backup, const restore_wish& wish);

/// Takes the newest backup that fits, and fails rather than guess. Lost data
/// returns from its own backups, even if a copy has made newer ones.
/// @param name_of Names a backup for people.
/// @param warning Set in that last case.
result<volume::Backup>
choose_backup(const volume::BackupList& list, const restore_wish& wish,
              const std::function<std::string(const volume::Backup&)>& name_of,
              std::string* warning = nullptr);

/// Says which directory of a backup of files goes into which volume, by
/// persistence id. A volume that is newer than the backup gets none.
/// @param has_same_order A reservation's volumes keep their order for life.
/// @returns errc::conflict if they cannot be matched.
result<std::map<std::string, std::string>>
match_volumes(const volume::Backup& backup, std::vector<restore_target> volumes,
              bool has_same_order = false);

} // namespace agora
