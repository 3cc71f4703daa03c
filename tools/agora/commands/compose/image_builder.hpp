// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/compose/translation/compose_translation.hpp"

namespace agora::compose {

/// buildah's command for a service's `build`, without its files and secrets.
/// @param platform Empty for the builder's own.
std::vector<std::string> build_arguments(const json_value& build,
                                         const std::string& platform);

/// The values of its secrets, by the ids that its Dockerfile has for them.
result<std::map<std::string, std::string>>
build_secrets(const model& source, const json_value& build);

/// Builds and pushes with this machine's buildah, whose output goes to standard
/// error.
/// @returns "REGISTRY/NAME@DIGEST", the same for unchanged sources as long as
///          buildah has its cache.
result<std::string> build_image(const model& source,
                                const image_request& request,
                                const std::string& registry);

} // namespace agora::compose
