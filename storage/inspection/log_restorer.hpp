// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/base/wall_clock.hpp"
#include "storage/consensus/configuration.hpp"
#include "storage/log/backup_codec.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>

namespace agora {

/// Which master a restored directory shall be.
struct restored_master {
  /// What people call it.
  uint32_t number = 1;
  /// HOST:PORT where others reach it.
  std::string address;
  /// Which generation begins; nothing: see generation_after.
  std::optional<uint64_t> generation;
  /// When this is.
  wall_time now = std::chrono::system_clock::now();
  /// The fingerprint of the cluster key that the operator has; empty for none.
  std::string key_fingerprint = {};
  /// Those of the keys that it has replaced, whose backups it opens too.
  std::set<std::string> retired_keys = {};
  /// If set, it may change each record, in the order of their keys. It returns
  /// whether the record is kept.
  std::function<bool(std::string_view key, std::string& value)> edit = {};
};

/// What was restored.
struct restored_directory {
  backup_header from;
  backup_counts counts;
  uint64_t generation = 0;
  /// The new member.
  member_uid uid;
  size_t agents = 0;
  size_t frameworks = 0;
  size_t tasks = 0;
};

enum class backup_depth {
  /// Every byte is checked, in constant memory.
  checksums,
  /// The state is also loaded and checked, as in a restore.
  state,
};

/// Verifies a backup, which needs no cluster key.
/// @returns as restore_log, for the file.
result<backup_header> verify_backup(const std::string& file, backup_depth depth);

/// Makes a master's data directory out of a backup: that of a new member, the
/// only one of a log which begins behind the entry where the backup stands. Who
/// is started with it leads, with a generation above all that the backup knows:
/// this is stored there, and so holds however often it is started. Nor does it
/// give out ids of agents and frameworks again that were given out since the
/// backup. Further members are added as to any log.
///
/// The directory is made beside its place, as DIRECTORY.restoring, and gets its
/// name as a whole: a failure leaves nothing, a crash a directory that the next
/// try removes.
/// @param directory Missing, with or without its parents, or empty, and not the
///        root of a file system: that cannot be renamed.
/// @returns errc::store_corrupt, errc::store_foreign, errc::version_mismatch:
///          the file is damaged, no backup, or of a newer program;
///          errc::already_exists: the directory is not empty, or cannot be
///          replaced; errc::conflict: the generation is not above the backup's;
///          errc::invalid_config: the key is missing, or not the backup's;
///          errc::store_locked,
///          errc::not_found, errc::permission_denied, errc::store_full,
///          errc::io_failed. Each text names file or directory.
result<restored_directory> restore_log(const std::string& file,
                                       const std::string& directory,
                                       const restored_master& who);

} // namespace agora
