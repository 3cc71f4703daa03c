// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/backups/backup_board.hpp"
#include "actors/master/master_node.hpp"

#include <filesystem>

namespace agora::doctor {

/// Lets a master report on itself, and exchange reports with its peers.
/// @param data The directory of its log.
void add_master_reports(master_node_options& options,
                        const std::filesystem::path& data,
                        const std::shared_ptr<backup::backup_board>& backups);

} // namespace agora::doctor
