// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/projects/compose/translation/compose_translation.hpp"

namespace agora::compose {

struct built_image {
  std::string reference;
  /// The TCP ports that it exposes.
  std::vector<uint32_t> ports;
};

/// The values of a build's secrets, by the ids that its Dockerfile has for
/// them.
result<std::map<std::string, std::string>>
build_secrets(const model& source, const json_value& build);

/// Builds and pushes with this machine's Docker, whose output goes to standard
/// error.
/// @returns "REGISTRY/NAME@DIGEST", the same for unchanged sources as long as
///          Docker has its cache.
result<built_image> build_image(const model& source,
                                const image_request& request,
                                const std::string& registry);

} // namespace agora::compose
