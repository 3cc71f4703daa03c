// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/web/master_routes.hpp"

#include <filesystem>

namespace agora::web {

/// Starts the projects actor, and adds the routes below /agora/v1/projects: the
/// requests of a project, and its upload and removal. Also /git, for pushes.
/// @param directory Gets `uploads`, which is emptied, and `pushes`.
/// @returns what ends the actor with its last copy.
std::shared_ptr<void>
add_project_routes(router& routes, master_handles& node,
                   const std::filesystem::path& directory);

} // namespace agora::web
