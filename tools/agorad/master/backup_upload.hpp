// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/backups/backup_actor.hpp"

namespace agora::backup {

/// Those of a real master, whose uploads run restic.
/// @param data The log's directory.
/// @param host This master's, by which people tell the copies of a cluster
///             apart.
backup_options options_of(schedule_settings schedule,
                          const std::filesystem::path& work_dir,
                          const std::filesystem::path& data,
                          const std::string& host);

} // namespace agora::backup
