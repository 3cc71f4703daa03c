// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/backup/backup_directory.hpp"

namespace agora::backup {

struct schedule_settings {
  /// Zero for no backups.
  std::chrono::seconds interval = std::chrono::hours{1};
  directory_options directory;
};

} // namespace agora::backup
