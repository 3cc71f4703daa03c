// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/master_node.hpp"
#include "storage/backup/schedule_status.hpp"
#include "tools/agorad/master/backup_uploader.hpp"

#include <filesystem>

namespace agora::doctor {

/// Lets a master report on itself, and exchange reports with its peers.
/// @param data The directory of its log.
void add_master_reports(
  master_node_options& options, const std::filesystem::path& data,
  const std::shared_ptr<backup::status_cell>& backups,
  const std::shared_ptr<backup::backup_uploader>& uploads);

} // namespace agora::doctor
