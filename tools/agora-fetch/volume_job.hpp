// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tools/agora-fetch/restic.hpp"

namespace agora {

/// The lock of a dead machine expires after 30 minutes.
inline constexpr std::chrono::minutes long_lock_wait{35};
/// While the app is down.
inline constexpr std::chrono::minutes short_lock_wait{1};

/// What all kinds of VolumeWork have. Its working directory is runner::volumes.
struct volume_job {
  const v1::VolumeWork& work;
  restic& program;
  /// runner::directory.
  std::filesystem::path files;
  std::filesystem::path scratch;
};

/// Stores a backup, judges it, and removes the expired ones.
/// @param own Its tags so far.
/// @returns errc::conflict if it is stored but suspect.
status write_backup(const volume_job& job, tagged_backup own,
                    tagged_backups all);

/// Does a RESTORE, FEED or VERIFY.
status read_backup(const volume_job& job, const volume::Backup& backup);

} // namespace agora
