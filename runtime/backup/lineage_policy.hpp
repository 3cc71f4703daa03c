// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/backup/snapshot_codec.hpp"

// Which backups count together, which of them are good, and which can go. All
// of it follows from the repository, so it survives the loss of the cluster.

namespace agora {

/// Gives `own` the lineage of the last backup of the same data, or a new one.
/// @returns the id of the backup that it follows, if there is one.
std::string join_lineage(tagged_backup& own, const tagged_backups& all);

/// The size that a new backup needs to be good: half that of the last good one
/// of its lineage. Only after an empty good one may it be empty.
uint64_t least_size(const tagged_backup& own, const tagged_backups& all);

/// Also true if its size is unknown.
inline bool is_suspect(const tagged_backup& backup) {
  return backup.summary.bytes() < backup.least_bytes;
}

/// The snapshots beyond the `keep` of their lineage's newest backup, with their
/// seals and the records of their trials. A suspect backup displaces no good
/// one, and the last one that has passed a trial stays.
std::vector<std::string> expired_backups(const tagged_backups& all);

} // namespace agora
