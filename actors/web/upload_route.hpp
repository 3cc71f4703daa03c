// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/web/master_routes.hpp"

#include <filesystem>

namespace agora::web {

/// Adds PUT /agora/v1/projects/NAME, which runs `agora up` on its body with the
/// caller's token, and DELETE, which runs `agora project remove`. Any master
/// does that itself.
/// @param directory For the uploads in progress. It is emptied.
void add_upload_route(router& routes, const master_handles& node,
                      std::filesystem::path directory);

} // namespace agora::web
