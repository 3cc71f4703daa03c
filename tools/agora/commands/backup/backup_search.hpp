// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/planning/volumes/restore_planner.hpp"
#include "tools/agora/client/cluster_client.hpp"
#include "tools/agora/commands/backup/backup_calls.hpp"

// Finds the backup that a restore takes.

namespace agora {

/// Chooses as the flags say, also among the backups of the app's earlier ids.
/// @param data The key "backup" of the restored instance's backup job.
/// @param warning See choose_backup.
/// @returns errc::already_exists if the same data has a newer backup under
/// another id.
result<volume::Backup> search_backup(job_invocation& call,
                                     cluster_client& masters,
                                     const backup_flags& flags,
                                     const json_value& data,
                                     std::string& warning);

} // namespace agora
