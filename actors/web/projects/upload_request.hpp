// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/web/master_routes.hpp"

#include "agora/planning/uploads.pb.h"

#include <filesystem>

// From a PUT /agora/v1/projects/NAME to the input of its sender.

namespace agora::web {

/// Reads and checks the path and the parameters.
result<planning::ProjectUpload> read_upload_request(const exchange& asked);

/// Writes the body into `directory`, and takes the commit from it if `wish`
/// names none. It blocks.
status receive_upload(const exchange& asked,
                      const std::filesystem::path& directory,
                      planning::ProjectUpload& wish);

/// The disk has the cluster's log too. @returns errc::limit_reached.
status check_upload_room(const std::filesystem::path& directory);

} // namespace agora::web
