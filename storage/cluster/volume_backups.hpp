// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/cluster/cluster_state.hpp"

// Keeps agent_record::backups.

namespace agora {

/// When the last backup of a volume of the agent has ended; 0 for never.
int64_t last_backup_of(const agent_record& agent, const resource_tag& volume);

/// Whether the volume may have backups although the log has none: the cluster
/// was restored, and the data is older than that.
bool is_backup_unknown(const cluster_state& state, const agent_record& agent,
                       const resource_tag& volume);

/// Call it for a task that has finished.
/// @returns whether it was a backup, and so has changed its agent's record.
bool note_backup(const task_record& task);

/// Gives `to` the records of the volumes in `moved`.
void copy_backups(const agent_record& from, agent_record& to,
                  const resources& moved);

/// Lets a volume's record follow its data into retention, or back.
void follow_retention(agent_record& agent,
                      const session::DestroyedVolume& request);

/// Drops the records of volumes that the agent no longer has or retains, so
/// that a new volume with the same id does not pass for backed up.
void prune_backups(agent_record& agent);

} // namespace agora
