// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/web/master_routes.hpp"

#include <filesystem>

namespace agora::web {

/// Serves PUT and DELETE of /agora/v1/projects/NAME, on any master. A confined
/// child reads the body, and sends the leader the same request as the admin
/// tool, with the caller's token. The answer is what that child has printed.
/// @param directory For the uploads in progress. It is emptied.
mesos::route_handler upload_handler(const master_handles& node,
                                    std::filesystem::path directory);

} // namespace agora::web
