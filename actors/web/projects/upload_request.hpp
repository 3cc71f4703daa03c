// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/web/master_routes.hpp"

#include "agora/planning/uploads.pb.h"

#include <filesystem>

// From an upload or a push to the input of its sender.

namespace agora::web {

/// Checks a project's name and the parameters.
result<planning::ProjectUpload>
read_upload_request(const principal_ptr& who, std::string name,
                    const http_fields& parameters);

/// Writes the body into that file. It blocks.
/// @returns errc::too_large, after which the file has the body's beginning.
status store_upload_body(const exchange& asked,
                         const std::filesystem::path& path);

/// Writes the body into `directory`, and takes the commit from it if `wish`
/// names none. It blocks.
status receive_upload(const exchange& asked,
                      const std::filesystem::path& directory,
                      planning::ProjectUpload& wish);

/// The disk has the cluster's log too. @returns errc::limit_reached.
status check_upload_room(const std::filesystem::path& directory);

} // namespace agora::web
