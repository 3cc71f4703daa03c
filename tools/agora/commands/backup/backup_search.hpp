// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/backup/restore_choice.hpp"
#include "tools/agora/client/cluster_client.hpp"
#include "tools/agora/commands/backup/backup_calls.hpp"

// Finds the backup that a restore takes.

namespace agora {

/// The volumes and lineages of an instance of `app`.
/// @param data The key "backup" of the instance's backup job.
restore_wish wish_of_instance(const std::string& app, const json_value& data,
                              const session::VolumeList& volumes);

/// Chooses as the flags say, also among the backups of the app's earlier ids.
/// @param data As above, of the instance that is restored.
/// @param warning See choose_backup.
result<volume::Backup> search_backup(job_invocation& call,
                                     cluster_client& masters,
                                     const backup_flags& flags,
                                     const json_value& data,
                                     std::string& warning);

} // namespace agora
