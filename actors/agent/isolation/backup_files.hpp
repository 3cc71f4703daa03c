// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/container/container_host.hpp"

// The files of a task with VolumeWork. Only the agent can change them.

namespace agora {

/// What the task sees as runner::directory.
inline std::filesystem::path runner_files(const std::filesystem::path& work_dir,
                                          const container_id& container) {
  return work_dir / "volume-work" / container.text() / "files";
}

/// Where the agent copies a volume for a backup of runner::paused_form.
std::filesystem::path copy_of_volume(const std::filesystem::path& files,
                                     const std::string& name);

/// Lets the runner reach those copies. @pre They are complete.
status hand_over_copies(const std::filesystem::path& files);

/// Makes them, with the snapshots and staging directories that the work needs.
/// @param is_mounted The task gets add_backup_mounts. Otherwise it gets links.
status make_backup_files(const std::filesystem::path& work_dir,
                         const container_start& what, bool is_mounted);

void add_backup_mounts(const std::filesystem::path& work_dir,
                       const container_start& what, isolation_spec& spec);

/// Also deletes the snapshots and copies. Does nothing for other containers.
status remove_backup_files(const std::filesystem::path& work_dir,
                           const container_id& container);

} // namespace agora
