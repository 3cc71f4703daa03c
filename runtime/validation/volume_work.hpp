// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include "agora/v1/tasks.pb.h"

namespace agora {

/// An agent with this feature runs tasks that have v1::VolumeWork.
inline constexpr const char* backups_feature = "backups";
inline constexpr const char* no_backups_advice
  = "install restic and restart the agent";

/// The secret variable of such a task: see runtime/backup/repository_codec.hpp.
inline constexpr const char* repository_variable = "AGORA_REPOSITORY";

/// Its shell command. Only an agent that ignores VolumeWork runs it, and must
/// not report a backup that it has not made.
inline constexpr const char* volume_work_command
  = "echo 'this agent is too old for backups' >&2; exit 1";

/// Whether it runs a command in the app's container.
bool runs_in_app(const v1::VolumeWork& work);

/// Begins the id of each scratch_volume.
inline constexpr const char* scratch_prefix = "agora-trial-";

/// The copy that VERIFY makes of a volume, on the same disk. Only its agent
/// knows of it, and makes it unique by setting `transfer`.
v1::Resource scratch_volume(const v1::VolumeWork& work,
                            const v1::VolumeWork::Volume& volume);

/// Checks what needs no knowledge of the cluster.
/// @returns errc::invalid_argument.
status validate_volume_work(const v1::VolumeWork& work);

} // namespace agora
