// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/backups/backup_board.hpp"
#include "actors/master/master_node.hpp"
#include "runtime/workers/owned_actor.hpp"

#include <filesystem>

namespace agora::doctor {

/// Lets a master report on itself, and exchange reports with its peers.
/// @param data The directory of its log.
/// @returns the timer of its disk's measurements.
owned_actor
add_master_reports(caf::actor_system& system, master_node_options& options,
                   const std::filesystem::path& data,
                   const std::shared_ptr<backup::backup_board>& backups);

} // namespace agora::doctor
