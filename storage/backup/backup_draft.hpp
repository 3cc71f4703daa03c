// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/backup/backup_directory.hpp"
#include "storage/log/backup_file.hpp"

#include "agora/session/masters.pb.h"

namespace agora::backup {

/// A backup that is being written. Unless it is finished, its file ends with
/// it. All calls block, and so does its destructor.
class backup_draft {
public:
  /// @param expected The name that it will get, and the size of the last one.
  backup_draft(backup_directory directory, stored_backup expected,
               whole_file file, wall_time now);
  backup_draft(const backup_draft&) = delete;
  backup_draft& operator=(const backup_draft&) = delete;

  /// Takes the parts in the order in which a log replica gives them.
  /// @returns errc::store_full, errc::io_failed.
  status append(const session::BackupPart& part);

  /// After the last part: gives it its name, once it is durable and verified.
  /// @returns as append, or errc::store_corrupt.
  result<stored_backup> finish();

private:
  status write(std::string_view bytes);

  backup_directory directory_;
  stored_backup expected_;
  whole_file file_;
  wall_time now_;
  backup_writer writer_{std::bind_front(&backup_draft::write, this)};
  bool has_header_ = false;
  uint64_t synced_bytes_ = 0;
};

} // namespace agora::backup
