// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/master_node.hpp"
#include "storage/backup/schedule_status.hpp"

#include <filesystem>

namespace agora::doctor {

/// Lets a master report on itself, and exchange reports with its peers.
/// @param data The directory of its log.
void add_master_reports(master_node_options& options,
                        const std::filesystem::path& data,
                        const std::shared_ptr<backup::status_cell>& backups);

} // namespace agora::doctor
